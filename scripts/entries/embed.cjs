// SPDX-License-Identifier: Apache-2.0

// `require("etcdx/embed")` where ES modules cannot be required, as in Jest.
// The server is loaded by Node's own loader, outside Jest's sandbox, so that fake timers and module
// mocks of a test do not reach it.
const { join } = require("node:path");
const { pathToFileURL } = require("node:url");
const vm = require("node:vm");
require("./node-version.cjs");

function load() {
  const url = pathToFileURL(join(__dirname, "embed.js")).href;
  const options = { importModuleDynamically: vm.constants.USE_MAIN_CONTEXT_DEFAULT_LOADER };
  return vm.runInThisContext(`import(${JSON.stringify(url)})`, options);
}

exports.startEtcd = async (...given) => (await load()).startEtcd(...given);
exports.startCluster = async (...given) => (await load()).startCluster(...given);

#!/usr/bin/env node
// SPDX-License-Identifier: Apache-2.0
"use strict";

// What npm installs: on Windows it calls the interpreter in the first line, and there is no /bin/sh.
require("../etcdx");

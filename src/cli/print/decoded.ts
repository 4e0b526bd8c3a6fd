// SPDX-License-Identifier: Apache-2.0

import type { KeyValue } from "../../api/gen/mvccpb.ts";
import { exactJson } from "../../base/exact-json.ts";
import { decodeKubernetes, kubernetesText } from "../../kubernetes/decode.ts";
import { answerTree, type Spell, textOrBytes } from "./answer-tree.ts";
import { jsonPrinter, rangeLine } from "./json.ts";
import type { Printer, PrintOptions } from "./printable.ts";
import { createPrinter, type Format } from "./printer.ts";
import { asJsonPart } from "./range-parts.ts";

/** A printer that decodes the objects of Kubernetes: in JSON and YAML as part of the answer. */
export async function decodedPrinter(format: Format, options: PrintOptions): Promise<Printer> {
  if (format === "yaml") {
    const { yamlPrinter } = await import("./yaml.ts");
    return yamlPrinter(options, spellObject(textOrBytes));
  }
  if (format === "json") {
    const json = jsonPrinter(options);
    const spell = spellObject((bytes) => Buffer.from(bytes).toString("base64"));
    const print = (text: string): string => `${exactJson(answerTree(text, spell))}\n`;
    return {
      get: (part) => asJsonPart(print(rangeLine(part)), part),
      watch: (answer) => print(String(json.watch?.(answer))),
    };
  }
  const { get, watch } = await createPrinter(format, options);
  return {
    ...(get && { get: (answer) => get({ ...answer, kvs: answer.kvs.map(decodedPair) }) }),
    ...(watch && {
      watch: (answer) => {
        const events = answer.events.map(({ type, kv, prevKv }) => ({
          type,
          kv: kv && decodedPair(kv),
          prevKv: prevKv && decodedPair(prevKv),
        }));
        return watch({ ...answer, events });
      },
    }),
  };
}

function spellObject(otherwise: Spell): Spell {
  return (bytes, name) =>
    (name === "value" ? decodeKubernetes(bytes) : undefined) ?? otherwise(bytes, name);
}

function decodedPair(kv: KeyValue): KeyValue {
  return { ...kv, value: kubernetesText(kv.value) };
}

// SPDX-License-Identifier: Apache-2.0

import { command } from "../../cli/command.ts";
import { completionDescription } from "../../cli/completion/completion-description.ts";
import { completion as run } from "../../cli/ctl/completion.ts";
import { UtilGroup } from "../../cli/help/command-groups.ts";

export const completion = command({
  words: ["completion"],
  group: UtilGroup.utility,
  summary: "Prints a completion script for the shell",
  description: completionDescription,
  examples: ["completion bash > /etc/bash_completion.d/etcdx-util"],
  synopsis: "completion [bash|zsh|fish|powershell]",
  args: {
    shell: { name: "shell", required: true, description: "bash, zsh, fish or powershell" },
  },
  isBare: true,
  choices: ["bash", "zsh", "fish", "powershell"],
  run,
});

// SPDX-License-Identifier: Apache-2.0

/** Instructions for the scripts of `completion`. */
export const completionDescription = `Prints a completion script for the shell.

To load it into the current shell:

    bash         source <({program} completion bash)
    zsh          source <({program} completion zsh)
    fish         {program} completion fish | source
    powershell   {program} completion powershell | Out-String | Invoke-Expression

To load it in every new shell, save it in the shell's completion directory:

    bash         /etc/bash_completion.d/{file}
    zsh          _{file} in a folder of $fpath, with compinit enabled
    fish         ~/.config/fish/completions/{file}.fish
    powershell   a file sourced by your profile`;

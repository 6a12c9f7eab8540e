// `skein completion SHELL`: prints a script for completion in a shell. The script asks `skein` for candidates.

import type { Command } from '../command.ts';
import { wrongUsage } from '../failure.ts';
import { bashReplies, splitLine } from '../completion/shell-line.ts';
import { FILES, suggest } from '../completion/suggestions.ts';
import type { Terminal } from '../terminal.ts';

// Also works with bash 3.2 of macOS, which has no mapfile, and uses compopt only if it exists.
const BASH = `# Completes \`skein\` in bash.
_skein() {
  local reply
  COMPREPLY=()
  while IFS= read -r reply; do
    if [[ $reply == '${FILES}' ]]; then
      compopt -o filenames 2>/dev/null
      while IFS= read -r reply; do COMPREPLY+=("$reply"); done < <(compgen -f -- "$2")
    else
      [[ $reply == *[/:=] ]] && compopt -o nospace 2>/dev/null
      COMPREPLY+=("$reply")
    fi
  done < <("\${1/#\\~/$HOME}" completion suggest bash -- "\${COMP_LINE:0:COMP_POINT}" "$2" 2>/dev/null)
}
complete -F _skein skein
`;

const ZSH = `#compdef skein
# Completes \`skein\` in zsh.
_skein() {
  local reply
  local -a whole open
  while IFS= read -r reply; do
    case $reply in
      ${FILES}) _files ;;
      *[/:=]) open+=("$reply") ;;
      *) whole+=("$reply") ;;
    esac
  done < <("\${(Q)words[1]/#\\~/$HOME}" completion suggest zsh -- "\${(@Q)words[2,CURRENT]}" 2>/dev/null)
  (( $#whole )) && compadd -- "\${whole[@]}"
  (( $#open )) && compadd -S '' -- "\${open[@]}"
  return 0
}
if [[ $funcstack[1] == _skein ]]; then _skein "$@"; else compdef _skein skein; fi
`;

const FISH = `# Completes \`skein\` in fish.
function __skein_complete
    set -l typed (commandline -opc)
    set -l current (commandline -ct | string unescape)
    for reply in (skein completion suggest fish -- $typed[2..-1] "$current" 2>/dev/null)
        if test "$reply" = '${FILES}'
            __fish_complete_path "$current"
        else
            printf '%s\\n' $reply
        end
    end
end
complete -c skein -f -a '(__skein_complete)'
`;

const SCRIPTS: Readonly<Record<string, string>> = { bash: BASH, zsh: ZSH, fish: FISH };

/**
 * Prints the candidates for the scripts above. Bash passes its line and the part to replace, the other shells pass
 * words.
 */
async function answer(shell: string, given: readonly string[], terminal: Terminal): Promise<void> {
  const isBash = shell === 'bash';
  const words = isBash ? splitLine(given[0] ?? '').slice(1) : given;
  // Imported only here, because the command table contains this command too.
  const { commands } = await import('../../command-table.ts');
  const found = await suggest(words, commands, terminal);
  const names = found.filter((one) => one !== FILES);
  const replies = isBash ? bashReplies(names, given[0] ?? '', given[1] ?? '') : names;
  const all = found.includes(FILES) ? [...replies, FILES] : replies;
  terminal.out(all.map((one) => `${one}\n`).join(''));
}

export const completionCommand: Command = {
  name: 'completion',
  summary: 'Print a shell completion script',
  usage: 'bash|zsh|fish',
  flags: {},
  asksPeer: false,
  examples: [
    'source <(skein completion bash)',
    'skein completion zsh > "${fpath[1]}/_skein"',
    'skein completion fish > ~/.config/fish/completions/skein.fish',
  ],
  run: async ({ args, terminal }) => {
    const [shell = '', asking, ...more] = args.positionals;
    if (shell === 'suggest' && asking !== undefined && more.length === 0) {
      await answer(asking, args.rest, terminal);
      return;
    }
    const script = Object.hasOwn(SCRIPTS, shell) ? SCRIPTS[shell] : undefined;
    if (script === undefined || asking !== undefined) {
      const known = Object.keys(SCRIPTS).join(', ');
      throw wrongUsage(`Specify a shell: one of ${known}, not "${args.positionals.join(' ')}".`);
    }
    terminal.out(script);
  },
};

// Reads the steps of a tutorial from its Markdown, and compares output with what the page shows. Pure.
//
//   m1# command          in a block of the language `console`: root runs it on m1; also m1,m2# and laptop$
//   output               lines that the command prints in this order; `…` stands for any text
//   <!-- test: NAME -->  what the page describes in words, such as a power cut

export type TutorialStep =
  | {
      readonly hosts: readonly string[];
      readonly command: string;
      readonly output: readonly string[];
    }
  | { readonly action: string };

const PROMPT = /^([a-z0-9,]+)[#$] (.+)$/;

function commandsIn(block: string): readonly TutorialStep[] {
  const steps: { hosts: string[]; command: string; output: string[] }[] = [];
  for (const line of block.trimEnd().split('\n')) {
    const last = steps.at(-1);
    const isOpen = last !== undefined && /\\$|<<'EOF'(?![\s\S]*\nEOF$)/.test(last.command);
    const [, hosts, command] = PROMPT.exec(line) ?? [];
    if (isOpen) last.command += `\n${line}`;
    else if (command !== undefined) steps.push({ hosts: hosts!.split(','), command, output: [] });
    else if (last === undefined) throw new Error(`no prompt in front of: ${line}`);
    else last.output.push(line);
  }
  return steps;
}

export const stepsOf = (page: string): readonly TutorialStep[] =>
  [...page.matchAll(/^```console\n([\s\S]*?)^```|^<!-- test: (.+) -->$/gm)].flatMap(
    ([, block, action]) => (block === undefined ? [{ action: action! }] : commandsIn(block)),
  );

/** Columns are as wide as their values, and ages and durations differ from run to run. A token may contain `-5s-`. */
const normalised = (line: string): string =>
  line
    .trim()
    .replace(/\s+/g, ' ')
    .replace(/(?<!-)\b(\d+[smhd])+\b(?!-)|\b\d+(\.\d+)? m?s\b/g, 'DURATION');

const patternOf = (line: string): RegExp => {
  const literal = normalised(line).replace(/[$()*+.?[\\\]^{|}]/g, String.raw`\$&`);
  return new RegExp(
    `^${literal
      .replaceAll('…', '.*')
      .replace(/\bTOKEN\b/, String.raw`(?<token>\S+)`)
      .replace(/\bLINK\b/, String.raw`(?<token>https:\S+)`)}$`,
  );
};

export type Comparison =
  | { readonly missing: string }
  /** `token` is what stood in place of the word TOKEN or LINK. */
  | { readonly token: string | undefined };

/** The output may have more lines than the page, such as notes about the machine. */
export function compareOutput(shown: readonly string[], output: string): Comparison {
  let lines = output.split('\n').map(normalised);
  let token: string | undefined;
  for (const line of shown.filter((one) => one !== '…')) {
    const pattern = patternOf(line);
    const index = lines.findIndex((one) => pattern.test(one));
    if (index < 0) return { missing: line };
    token = pattern.exec(lines[index]!)?.groups?.['token'] ?? token;
    lines = lines.slice(index + 1);
  }
  return { token };
}

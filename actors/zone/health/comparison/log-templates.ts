// Groups log lines by their templates, after the Drain algorithm (He et al., 2017). Pure.
//
// A line is a list of tokens, in which those with digits are masked. It joins the most similar template that has as many
// tokens and the same first word, and the tokens in which the two differ become wildcards.

const WILDCARD = '*';
const SIMILARITY = 0.6;
const TOKENS_LIMIT = 48;
const LINE_LENGTH_LIMIT = 500;
/** For one length and first word. Further lines join the most similar template in any case. */
const TEMPLATES_LIMIT = 50;
/** With so many lines, a token that has never varied is taken to be constant. */
const SETTLED_LINES = 5;

export interface LogLine {
  readonly atMs: number;
  readonly pod: string;
  readonly container: string;
  readonly text: string;
}

export interface LogTemplate {
  readonly tokens: readonly string[];
  /** The oldest first. */
  readonly lines: readonly LogLine[];
}

export interface LogTemplates {
  readonly all: readonly LogTemplate[];
  /** The template that would have produced this line. */
  readonly find: (line: LogLine) => LogTemplate | undefined;
}

// oxlint-disable-next-line no-control-regex
export const withoutColours = (text: string): string => text.replaceAll(/\u001b\[[\d;]*m/g, '');

const VARIABLE =
  /\d|^(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun|Jan|Feb|Mar|Apr|May|Jun|Jul|Aug|Sep|Oct|Nov|Dec)$/;

const tokensOf = (text: string): readonly string[] =>
  withoutColours(text.slice(0, LINE_LENGTH_LIMIT))
    .split(/[\s,;=|"'()[\]{}]+/)
    .filter((token) => /[\p{L}\d]/u.test(token))
    .map((token) => (VARIABLE.test(token) ? WILDCARD : token))
    .filter((token, index, all) => token !== WILDCARD || all[index - 1] !== WILDCARD)
    .slice(0, TOKENS_LIMIT);

const groupOf = ({ container }: LogLine, tokens: readonly string[]): string =>
  `${container} ${tokens.length} ${tokens.find((token) => token !== WILDCARD)}`;

/** The share of the template's constant tokens that the line has too. */
function similarity(template: readonly string[], tokens: readonly string[]): number {
  const constants = template.flatMap((token, index) =>
    token === WILDCARD ? [] : token === tokens[index],
  );
  return constants.length === 0 ? 1 : constants.filter(Boolean).length / constants.length;
}

function closest<T extends LogTemplate>(
  templates: readonly T[],
  tokens: readonly string[],
): { readonly template: T | undefined; readonly score: number } {
  const scores = templates.map((template) => similarity(template.tokens, tokens));
  const score = Math.max(0, ...scores);
  return { template: templates[scores.indexOf(score)], score };
}

export function mineTemplates(lines: readonly LogLine[]): LogTemplates {
  const groups = new Map<string, { tokens: readonly string[]; readonly lines: LogLine[] }[]>();
  for (const line of lines) {
    const tokens = tokensOf(line.text);
    if (tokens.length === 0) continue;
    const group = groups.getOrInsert(groupOf(line, tokens), []);
    const { template, score } = closest(group, tokens);
    if (template === undefined || (score < SIMILARITY && group.length < TEMPLATES_LIMIT)) {
      group.push({ tokens, lines: [line] });
      continue;
    }
    template.tokens = template.tokens.map((token, index) =>
      token === tokens[index] ? token : WILDCARD,
    );
    template.lines.push(line);
  }
  return {
    all: [...groups.values()].flat(),
    find: (line) => {
      const tokens = tokensOf(line.text);
      const { template, score } = closest(groups.get(groupOf(line, tokens)) ?? [], tokens);
      // Otherwise `job 7 ended: failed` would pass for `job 6 ended: ok`.
      const least = (template?.lines.length ?? 0) < SETTLED_LINES ? SIMILARITY : 1;
      return score >= least ? template : undefined;
    },
  };
}

/** The number of its words. */
export const wordsOf = ({ tokens }: LogTemplate): number =>
  tokens.filter((token) => token !== WILDCARD).length;

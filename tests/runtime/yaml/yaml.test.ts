// Checks that YAML is read and written as kubectl does it, against the results of the Go module sigs.k8s.io/yaml for
// the same texts.

import assert from 'node:assert/strict';
import { readYaml, repeatedKeys, writeYaml } from '../../../runtime/index.ts';
import { answersTo } from './reference/answers.ts';
import { spellings } from './spellings.ts';
import { writtenValues } from './written-values.ts';

/** kubectl reads line by line and ends the last one. */
const asRead = (text: string): string => `${text}\n`;

const written = writtenValues.map((value) => writeYaml(value));
const answers = answersTo([...new Set([...spellings.map(asRead), ...written])]);

/** As JSON has it: there is one zero. */
const plain = (value: unknown): unknown => JSON.parse(JSON.stringify(value ?? null));

/** Rejected by the Go module but accepted here, because they are unambiguous. */
const READ_HERE = new Set([
  'v: "a\\/b"',
  '- "a\\/b"\n- z',
  '"a\\/b": v',
  '%YAML 1.2\n---\na: yes',
  '&: v',
  '&x: v',
  'a: |\n  x\n\t',
  '- 	a\n- z',
  '-	a',
  '- a\n-	b',
  'a: 1\n	\nb: 2',
  'a: 1\n	# c\nb: 2',
  '	\na: 1',
  '? a\n:	b',
  'a: |\n  	x',
  'v: a\u2028b',
  '- a\u2028b\n- z',
  'a\u2028b: v',
  'a: |\n  x\u2028y',
]);

/** Rejected here. The Go module accepts them, but drops part of the text or produces an unintended key. */
const REFUSED_HERE = new Set([
  ' a: 1\nb: 2',
  '"a":b',
  "'a':b",
  '{a: 1} b',
  '[1] 2',
  '[-]',
  '{?a: b}: v',
  '.inf: v',
  '-.INF: v',
  '+.Inf: v',
  '.nan: v',
  '.NaN: v',
]);

/** A key of a flow map that begins with a question mark, a negative zero as a key, and text at the margin of a whole document. */
const OTHERWISE = new Set(['v: {?a: b}', '- {?a: b}\n- z', '-0.0: v', '|\nx\n']);

/** Named one line later here, because an anchor or a tag stands on the line before its map. */
const LATER_LINE = new Set(['a: 1\na: &y\n  b: 1', 'a: 1\na: !!map\n  b: 1']);

/** Keys longer than 1,024 characters are refused there. */
const isLong = (text: string): boolean => /[xk]{1025}/.test(text);

describe('reading YAML', () => {
  it(`gives what kubectl reads, for ${spellings.length} spellings`, () => {
    const wrong: string[] = [];
    for (const text of spellings.filter((one) => !OTHERWISE.has(one))) {
      const { json, error } = answers[asRead(text)]!;
      const read = readYaml(text);
      const expectsError =
        REFUSED_HERE.has(text) || (error !== undefined && !READ_HERE.has(text) && !isLong(text));
      if (read.ok === expectsError)
        wrong.push(`${JSON.stringify(text)} is ${read.ok ? 'read' : 'refused'}`);
      if (!read.ok || error !== undefined) continue;
      const found = JSON.stringify(sorted(plain(read.value[0])));
      const wanted = JSON.stringify(sorted(plain(json)));
      if (found !== wanted) wrong.push(`${JSON.stringify(text)} is ${found}, not ${wanted}`);
    }
    assert.deepEqual(wrong, []);
  });

  it('names keys that stand twice in a map, as a strict reader does', () => {
    const wrong: string[] = [];
    for (const text of spellings) {
      const { strict = '' } = answers[asRead(text)]!;
      if (!readYaml(text).ok || LATER_LINE.has(text)) continue;
      const wanted = strict
        .split('\n')
        .slice(1)
        .map((line) => line.trim());
      const found = repeatedKeys(asRead(text));
      if (found.join() !== wanted.join())
        wrong.push(`${text}: ${found.join()}, not ${wanted.join()}`);
    }
    assert.deepEqual(wrong, []);
  });

  it('gives each document of a text, and null for an empty one', () => {
    const read = readYaml('a: 1\n---\n# nothing\n---\nb: no\n');
    assert.deepEqual(read, { ok: true, value: [{ a: 1 }, null, { b: false }] });
  });

  it('limits alias expansion, and rejects recursive anchors', () => {
    const level = (index: number): string =>
      `l${index}: &l${index} [${Array.from({ length: 10 }, () => `*l${index - 1}`).join(', ')}]`;
    const bomb = ['l0: &l0 text', ...Array.from({ length: 9 }, (_, index) => level(index + 1))];
    const ladder = Array.from({ length: 300 }, (_, index) => `${' '.repeat(index)}a:`);
    for (const [text, why] of [
      [bomb.join('\n'), /aliases expand to more than \d+ values and characters/],
      ['a: &a [*a]', /&a contains itself/],
      ['['.repeat(100_000), /nested more than 200 levels deep/],
      ['- '.repeat(100_000), /nested more than 200 levels deep/],
      [ladder.join('\n'), /nested more than 200 levels deep/],
    ] as const) {
      const read = readYaml(text);
      assert.match(read.ok ? 'it was read' : read.error.message, why);
    }
  });

  it('names the line of what it refuses', () => {
    for (const [text, why] of [
      ['a: 1\nb: [', /line 2/],
      ['a: 1\nb: \u0000', /line 2 holds the control character U\+0000/],
      ['~: 1', /null cannot be a key: put it in quotes/],
      ['a: .inf', /cannot be represented in JSON/],
    ] as const) {
      const read = readYaml(text);
      assert.match(read.ok ? 'it was read' : read.error.message, why);
    }
  });
});

describe('writing YAML', () => {
  it(`gives text that kubectl and Skein read as the same value, for ${writtenValues.length} values`, () => {
    for (const [index, value] of writtenValues.entries()) {
      const text = written[index]!;
      assert.deepEqual(answers[text]?.json ?? null, value, `kubectl: ${text}`);
      assert.deepEqual(readYaml(text), { ok: true, value: [value] }, text);
    }
  });
});

function sorted(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(sorted);
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).sort(([one], [other]) => (one < other ? -1 : 1));
  return Object.fromEntries(entries.map(([key, inner]) => [key, sorted(inner)]));
}

describe('files that were joined', () => {
  it('may each begin with a byte-order mark', () => {
    for (const text of ['a: 1\r\n---\r\n\ufeffb: 2\r\n', 'a: 1\n\ufeff---\nb: 2\n']) {
      assert.deepEqual(readYaml(text), { ok: true, value: [{ a: 1 }, { b: 2 }] });
    }
  });
});

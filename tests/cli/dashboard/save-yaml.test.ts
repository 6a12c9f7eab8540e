// Saving edited YAML while others write the same object: nobody's change is lost.

import { deepEqual, equal, ok } from 'node:assert/strict';
import * as fc from 'fast-check';
import { findConflict, mergeLines } from '../../../cli/dashboard/application/merge-lines.ts';
import { saveYaml, type ObjectApi } from '../../../cli/dashboard/application/save-yaml.ts';
import { editableText, manifestOf } from '../../../cli/dashboard/yaml-text.ts';
import { readYaml } from '../../../runtime/index.ts';

const stored = (version: number, size = 1): string =>
  `metadata:\n  name: a\n  resourceVersion: "${version}"\n  uid: u\nspec:\n  size: ${size}\n  uid: mine\nstatus:\n  seen: ${version}\n`;
const BASE = 'metadata:\n  name: a\nspec:\n  size: 1\n  uid: mine\n';

const merged = (...texts: readonly [string, string, string]): string =>
  mergeLines(
    ...(texts.map((text) => text.replaceAll(' ', '\n')) as [string, string, string]),
  ).replaceAll('\n', ' ');

describe('a merge of lines', () => {
  it('combines changes to different lines, and takes the same change once', () => {
    equal(merged('a b c d', 'A b c d', 'a B c d e'), 'A B c d e');
    equal(merged('a b c', 'a B c', 'a B c'), 'a B c');
    equal(merged('a b c d', 'b c d', 'a b c'), 'b c');
  });

  it('keeps both versions of lines that both sides changed', () => {
    equal(
      merged('a b c', 'a X c', 'a Y c'),
      'a <<<<<<< yours X ======= Y >>>>>>> in the cluster c',
    );
    equal(merged('a b c', 'a X c', 'a c'), 'a <<<<<<< yours X ======= >>>>>>> in the cluster c');
    equal(findConflict(mergeLines('a\nb', 'a\nX\nb', 'a\nY\nb')), 2);
  });

  it('loses no line that either side has added', async () => {
    const edits = fc.array(fc.constantFrom('keep', 'keep', 'drop', 'change', 'add'), {
      minLength: 8,
      maxLength: 8,
    });
    const base = Array.from({ length: 8 }, (_, i) => `line${i}`);
    const apply = (side: string, steps: readonly string[]): string[] =>
      base.flatMap((line, i) => [
        ...(/keep|add/.test(steps[i]!) ? [line] : []),
        ...(/change|add/.test(steps[i]!) ? [`${side}${i}`] : []),
      ]);
    await fc.assert(
      fc.property(edits, edits, (one, other) => {
        const [mine, theirs] = [apply('mine', one), apply('theirs', other)];
        const [from, a, b] = [base, mine, theirs].map((lines) => lines.join('\n'));
        const result = mergeLines(from!, a!, b!).split('\n');
        const isKept = (line: string): boolean =>
          !base.includes(line) || (mine.includes(line) && theirs.includes(line));
        ok([...mine, ...theirs].filter(isKept).every((line) => result.includes(line)));
        equal(mergeLines(from!, a!, from!), a);
      }),
    );
  });
});

describe('saving YAML', () => {
  const draft = { base: BASE, text: BASE.replace('mine', 'edited') };
  const failing = (code: number, message: string): ObjectApi => ({
    read: async () => stored(1),
    write: () => Promise.reject(Object.assign(new Error(message), { code })),
  });

  it('sends the version and the status that the editor hides, however the metadata is written', () => {
    equal(editableText(stored(1)), BASE);
    const expected = { metadata: { name: 'a', resourceVersion: '7' }, status: { seen: 7 } };
    for (const text of ['metadata: { name: a }', 'metadata: # mine\n\n    name: a\n']) {
      deepEqual(readYaml(manifestOf(text, stored(7))), { ok: true, value: [expected] });
    }
  });

  it('tries again if only the status was written meanwhile', async () => {
    const written: string[] = [];
    const api: ObjectApi = {
      read: async () => stored(written.length),
      write: async (yaml) => {
        if (written.push(yaml) === 1) throw Object.assign(new Error('conflict'), { code: 409 });
      },
    };
    deepEqual(await saveYaml(api, draft, false), { type: 'accepted' });
    ok(written[1]!.includes('resourceVersion: "1"') && written[1]!.includes('edited'));
  });

  it("writes nothing over another user's change, and merges the edit into it", async () => {
    const api = { ...failing(500, 'written'), read: async () => stored(2, 5) };
    const base = BASE.replace('size: 1', 'size: 5');
    const next = { base, text: base.replace('mine', 'edited') };
    deepEqual(await saveYaml(api, draft, false), { type: 'merged', draft: next });
  });

  it("reports errors at the editor's line numbers, and gives up on lasting conflicts", async () => {
    deepEqual(await saveYaml(failing(400, 'line 5: bad indentation'), draft, true), {
      type: 'refused',
      message: 'line 4: bad indentation',
      line: 4,
    });
    deepEqual(await saveYaml(failing(409, 'busy'), draft, false), {
      type: 'refused',
      message: 'busy',
    });
  });
});

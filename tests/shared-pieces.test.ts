// Rules that keep the source on the shared pieces: typed records, the reconcile loop and reason codes.

import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';

const sources = ['actors', 'cli', 'consensus', 'mesh', 'runtime'].flatMap((folder) =>
  readdirSync(folder, { recursive: true, encoding: 'utf8' })
    .filter((file) => /\.tsx?$/.test(file))
    .map((file) => `${folder}/${file}`),
);
const texts = new Map(sources.map((file) => [file, readFileSync(file, 'utf8')]));

/** Fails unless exactly the allowed files, or folders, match. */
function onlyIn(pattern: RegExp, allowed: readonly string[]): void {
  const matching = sources.filter((file) => pattern.test(texts.get(file)!));
  assert.deepEqual(
    {
      notAllowed: matching.filter((file) => !allowed.some((one) => file.startsWith(one))),
      unused: allowed.filter((one) => !matching.some((file) => file.startsWith(one))),
    },
    { notAllowed: [], unused: [] },
  );
}

const TEXT = String.raw`\b(message|why|sentence|refusal)`;
const READS_WORDING = new RegExp(
  String.raw`${TEXT}\??\.(includes|startsWith|endsWith|match)\(|\.(test|exec)\([\w.?]*${TEXT}\b`,
);

describe('the source', () => {
  it('parses values of the store only as typed records or objects', () => {
    onlyIn(/JSON\.parse\(([\w.]+\.get\(.*\)[!?]|kv|record|entry|before|found)\.value/, [
      'actors/objects/store/object-codec.ts',
    ]);
  });

  it('builds comparisons of revisions and watches of one key in one place', () => {
    onlyIn(/target: 'mod'/, ['consensus/store/compares.ts']);
    onlyIn(/watch\w*\([^;]*\}\\0`/, ['consensus/store/resumable-watch.ts']);
  });

  it('keeps a busy flag only in actors that handle other messages meanwhile: see ARCHITECTURE.md', () => {
    onlyIn(/\bis(Busy|Reconciling|Writing|Changing)(: boolean| = false)/, []);
  });

  it('reads the wording of a message only where there can be no code', () => {
    onlyIn(READS_WORDING, []);
  });
});

// A log follower gets every line, whenever the file is rotated between two polls. Writers recover from a failed
// rotation.

import assert from 'node:assert/strict';
import {
  appendFileSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setImmediate as nextTurn } from 'node:timers/promises';
import * as fc from 'fast-check';
import { criTime } from '../../../../actors/objects/logs/cri-log.ts';
import { rotateLog } from '../../../../actors/node/containers/cri/log-rotation.ts';
import { openLogFile } from '../../../../actors/node/containers/keeper/log-file.ts';
import { rotateFiles } from '../../../../actors/objects/logs/rotated-files.ts';
import { readLogLines } from '../../../../actors/node/containers/streams/log-reader.ts';
import { failed, ok, SkeinError } from '../../../../runtime/index.ts';
import { fragmentedLogs } from '../logs/fragmented-logs.ts';
import { openFilesIn } from './pod-streams-suite.ts';

const FILES = 12;

const write = (path: string, lines: string): void =>
  appendFileSync(path, lines.replaceAll(/^(?=.)/gm, `${criTime(0)} stdout F `));

const turns = async (count: number): Promise<void> => {
  for (let i = 0; i < count; i++) await nextTurn();
};

describe('a log that is rotated', () => {
  let directory: string;
  let path: string;
  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'skein-log-'));
    path = join(directory, 'x.log');
  });
  afterEach(() => rmSync(directory, { recursive: true }));

  const read = async (
    log: string,
    tailLines: number | undefined,
    isEnded: (() => boolean) | undefined,
  ): Promise<readonly string[]> => {
    const { signal } = new AbortController();
    const lines: string[] = [];
    for await (const line of readLogLines(log, { tailLines, isEnded, signal })) {
      lines.push(line.text.toString());
    }
    return lines;
  };
  const linesFrom = (first: number): readonly string[] =>
    Array.from({ length: FILES + 1 - first }, (_, i) => `line ${first + i}`);

  // The reader takes some turns of this process for each of its steps: so a rotation falls between any two of them.
  for (const gap of [0, 1, 3, 8]) {
    it(`is followed with no line lost when its newest file is missing for ${gap} polls`, async () => {
      for (let apart = 0; apart <= 40; apart++) {
        const log = join(mkdtempSync(join(directory, 'apart-')), 'x.log');
        let isEnded = false;
        const writeAll = async (): Promise<void> => {
          for (let i = 1; i < FILES; i++) {
            write(log, `line ${i}\n`);
            await turns(apart);
            rotateFiles(log, FILES);
            await turns(gap);
          }
          write(log, `line ${FILES}\n`);
          isEnded = true;
        };
        const [lines] = await Promise.all([read(log, undefined, () => isEnded), writeAll()]);
        assert.deepEqual(lines, linesFrom(1), `${apart} turns apart`);
      }
    });
  }

  it('gives no more of the last lines than were asked for, though more are written meanwhile', async () => {
    write(path, 'line 1\nline 2\n');
    const { signal } = new AbortController();
    const lines: string[] = [];
    for await (const line of readLogLines(path, { tailLines: 1, isEnded: undefined, signal })) {
      lines.push(line.text.toString());
      write(path, 'line 3\n');
    }
    assert.deepEqual(lines, ['line 2']);
    assert.deepEqual(await read(path, 0, undefined), []);
  });

  it('returns lines written before the rotation, and is closed when the reader stops at such a line', async () => {
    write(path, 'line 1\n');
    // Asked after the first read of a file.
    const isEnded = (): boolean => {
      write(path, 'line 2\n');
      rotateFiles(path, FILES);
      write(path, 'line 3\n');
      return false;
    };
    const { signal } = new AbortController();
    for await (const line of readLogLines(path, { tailLines: undefined, isEnded, signal })) {
      if (line.text.toString() === 'line 2') break;
      assert.equal(line.text.toString(), 'line 1');
    }
    assert.deepEqual(openFilesIn(directory), []);
  });

  it('shows its last lines across files, also while the newest is missing', async () => {
    for (let i = 1; i <= FILES; i++) {
      write(path, `line ${i}\n`);
      if (i % 5 === 0) rotateFiles(path, FILES);
    }
    assert.deepEqual(await read(path, 4, undefined), linesFrom(FILES - 3));
    rotateFiles(path, FILES);
    assert.deepEqual(await read(path, 4, undefined), linesFrom(FILES - 3));
    assert.deepEqual(await read(path, 100, undefined), linesFrom(1));
    assert.deepEqual(await read(path, 0, undefined), []);
  });

  it('gives its last lines whole, however they were split, interleaved and rotated', async () => {
    const property = fc.property(fragmentedLogs, fc.nat(8), async ({ files, lines }, tail) => {
      const log = join(mkdtempSync(join(directory, 'split-')), 'x.log');
      for (const file of files) {
        appendFileSync(log, file);
        rotateFiles(log, 100);
      }
      const texts = lines.toSorted((a, b) => a.last - b.last).map(({ text }) => text);
      assert.deepEqual(await read(log, undefined, undefined), texts);
      assert.deepEqual(
        await read(log, tail, undefined),
        texts.slice(Math.max(0, texts.length - tail)),
      );
    });
    await fc.assert(property, { seed: 1, numRuns: 60 });
  });

  it('counts a last line without an end as a line', async () => {
    write(path, 'line 1\n');
    appendFileSync(path, `${criTime(0)} stdout P un\n${criTime(0)} stdout P finished\n`);
    assert.deepEqual(await read(path, 1, undefined), ['unfinished']);
  });

  it('keeps as many files as it may, the newest included', () => {
    for (let i = 1; i <= FILES; i++) {
      write(path, `line ${i}\n`);
      if (i < FILES) rotateFiles(path, 3);
    }
    assert.deepEqual(readdirSync(directory).sort(), ['x.log', 'x.log.000010', 'x.log.000011']);
  });

  it('recovers after its next file could not be opened, as on a full disk', async () => {
    const log = openLogFile(path, { logFileBytes: 100, logFiles: 3 });
    log.write('stdout', Buffer.from('one\n'));
    renameSync(path, `${path}.000001`);
    for (const text of ['two', 'three', 'four']) log.write('stdout', Buffer.from(`${text}\n`));
    log.close();
    const texts = await read(path, undefined, undefined);
    assert.deepEqual(texts, ['one', 'two', 'three', 'four']);
    assert.match(readFileSync(path, 'utf8'), /four\n$/);
  });

  it('is reopened by an engine that was down or slow at the first request', async () => {
    const limits = { logFileBytes: 5, logFiles: 3 };
    write(path, 'line 1\n');
    await rotateLog(path, limits, async () => failed(new SkeinError('unavailable', 'away')));
    // What an engine writes that was not reached, and one that did it after all.
    write(`${path}.000001`, 'line 2\n');
    const opened = async (): Promise<ReturnType<typeof ok<undefined>>> => {
      write(path, 'line 3\n');
      return ok(undefined);
    };
    await rotateLog(path, limits, opened);
    assert.match(readFileSync(path, 'utf8'), /^\S+ stdout F line 3\n$/);
    assert.deepEqual(await read(path, undefined, undefined), ['line 1', 'line 2', 'line 3']);
  });
});

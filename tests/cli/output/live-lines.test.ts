// What a terminal shows of a command's progress, which passes the filter of control characters.

import assert from 'node:assert/strict';
import { Readable, Writable } from 'node:stream';
import { startProgress } from '../../../cli/machines/machine-progress.ts';
import { escapedTerminal } from '../../../cli/output/escaped-terminal.ts';
import { withProgressBar } from '../../../cli/output/progress-bar.ts';
import type { Terminal } from '../../../cli/shell/terminal.ts';

const COLUMNS = 40;
// oxlint-disable-next-line no-control-regex
const ERASE = /^\u001b\[(\d+)F\u001b\[J$/;

/** `rows` is what the screen shows. Long lines wrap. */
function openScreen(isTTY: boolean): { readonly terminal: Terminal; readonly rows: string[] } {
  const rows: string[] = [];
  const err = (text: string): void => {
    const [, erased] = ERASE.exec(text) ?? [];
    if (erased !== undefined) rows.length -= Number(erased);
    else rows.push(...text.match(new RegExp(`.{1,${COLUMNS}}`, 'g'))!);
  };
  const stream = new Writable({
    write: (chunk: Buffer, _encoding, done) => {
      err(chunk.toString());
      done();
    },
  });
  const errStream = Object.assign(stream, { isTTY, columns: COLUMNS });
  const raw: Partial<Terminal> = { err, errStream, environment: {} };
  return { terminal: escapedTerminal(raw as Terminal), rows };
}

describe('live lines', () => {
  for (const isTTY of [true, false])
    it(`leave one line for each machine ${isTTY ? 'at a terminal' : 'in a file'}`, () => {
      const { terminal, rows } = openScreen(isTTY);
      const progress = startProgress(terminal, ['m1', 'm2']);
      progress.set('m1', `\u001b[2J${'x'.repeat(COLUMNS)}\nmore`);
      progress.announce('Installing.');
      const live = [`m1: \\u001b[2J${'x'.repeat(26)}`, 'm2: waiting'];
      assert.deepEqual(rows, ['Installing.', ...(isTTY ? live : [])]);
      progress.set('m1', 'is installed');
      progress.end();
      assert.deepEqual(rows, ['Installing.', 'm1: is installed', 'm2: waiting']);
    });

  it('show a progress bar, and remove it at the end', async () => {
    const { terminal, rows } = openScreen(true);
    const chunks = withProgressBar(Readable.from([Buffer.alloc(5)]), terminal, 'db', 10);
    await chunks.next();
    assert.match(rows.join('\n'), /^db \[#{10}-{10}\] .*$/);
    await chunks.next();
    assert.deepEqual(rows, []);
  });
});

// A volume move is interrupted in each of its phases, and no acknowledged write is lost.

import assert from 'node:assert/strict';
import type { VolumeMoveObject } from '../../actors/index.ts';
import { eventually } from '../until.ts';
import { COUNTED_CLAIM, startCountingWriter, type CountingWriter } from './counting-writer.ts';
import { createSmallZone, insist, type SmallZone } from './small-zone.ts';

const NAMES = ['ada', 'bob', 'cyd'];
const PHASES = [
  'measuring',
  'copying',
  'stopping',
  'finishing',
  'switching',
  'starting',
  'done',
  'failed',
];
const FAULTS = ['the source is killed', 'the target is killed', 'it is cancelled'] as const;
/** The characters of each peer's log that a failure prints. */
const LOG_LIMIT = 20_000;
const MOVES_PATH = '/apis/skein.dev/v1/namespaces/default/volumemoves';
const PATH = `${MOVES_PATH}/${COUNTED_CLAIM}`;

describe('a volume move', function () {
  // Each test needs the writer that the one before has moved.
  this.bail(true);
  let zone: SmallZone;
  let writer: CountingWriter | undefined;

  before(async () => {
    zone = createSmallZone();
    for (const name of NAMES) await zone.start(name);
    await eventually(
      () => zone.status('ada'),
      ({ voters }) => voters.length === NAMES.length,
    );
    writer = await startCountingWriter(zone, 'ada');
  });
  afterEach(function () {
    if (this.currentTest?.state !== 'failed') return;
    for (const name of NAMES) console.log(`--- ${name}\n${zone.logOf(name).slice(-LOG_LIMIT)}`);
  });
  after(async () => {
    await zone.end();
    writer?.remove();
  });

  const untilPhase = (asked: string, phase: string): Promise<VolumeMoveObject> =>
    eventually(
      () => zone.at(asked).json<VolumeMoveObject>({ path: PATH }),
      ({ status }) => PHASES.indexOf(status.phase) >= PHASES.indexOf(phase),
    );

  for (const phase of PHASES.slice(0, PHASES.indexOf('done')))
    for (const fault of FAULTS)
      it(`loses nothing if ${fault} while it is ${phase}`, async function () {
        const source = await writer!.check();
        const [target, asked] = NAMES.filter((name) => name !== source) as [string, string];
        await insist(() =>
          zone.skein(asked, ['volumes', 'move', COUNTED_CLAIM, '--to', target, '--dry-run']),
        );
        const body = {
          apiVersion: 'skein.dev/v1',
          kind: 'VolumeMove',
          spec: { claims: [COUNTED_CLAIM], node: target },
        };
        await zone.at(asked).json({ method: 'POST', path: MOVES_PATH, body });
        const reached = (await untilPhase(asked, phase)).status.phase;
        if (fault === 'it is cancelled')
          await zone.skein(asked, ['volumes', 'move', COUNTED_CLAIM, '--cancel']);
        else {
          const victim = fault === 'the source is killed' ? source : target;
          await zone.kill(victim);
          await zone.start(victim);
        }
        const { status } = await untilPhase(asked, 'done');
        this.test!.title += ` (hit in ${reached}: ${status.phase})`;
        if (fault !== 'it is cancelled') assert.equal(status.phase, 'done', status.message);
        assert.equal(await writer!.check(), status.phase === 'done' ? target : source);
      });
});

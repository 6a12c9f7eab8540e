// Collecting Events costs the same for each batch, however many exist.

import assert from 'node:assert/strict';
import type { Event } from 'kubernetes-types/core/v1.d.ts';
import { timestamp } from '../../../../actors/kinds/meta/meta.ts';
import { EVENT_RETENTION_MS } from '../../../../actors/objects/event-recording.ts';
import type { Objects } from '../../../../actors/objects/objects.ts';
import { createObjects } from '../../../../actors/objects/store/object-store.ts';
import { sandboxFailures } from '../../../../actors/node/health/sandbox-failures.ts';
import { eventCollector } from '../../../../actors/zone/replication/garbage-collection/event-collector.ts';
import { ownerCollector } from '../../../../actors/zone/replication/garbage-collection/owner-collector.ts';
import { createSeededRandom } from '../../../../runtime/seeded-random.ts';
import { createMemoryStore } from '../../objects/memory-store.ts';

const NOW_MS = Date.UTC(2026, 0, 2);
const EXPIRED_MS = NOW_MS - 2 * EVENT_RETENTION_MS;

const eventOf = (name: string, atMs: number, metadata: Event['metadata'] = {}): Event => ({
  metadata: { name, namespace: 'default', uid: name, ...metadata },
  involvedObject: {},
  lastTimestamp: timestamp(atMs),
});

async function objectsWith(events: readonly Event[]): Promise<Objects> {
  const objects = createObjects(createMemoryStore());
  for (const object of events)
    assert.ok((await objects.write([{ type: 'create', kind: 'Event', object }])).ok);
  return objects;
}

/** Returns the time until the collector wants to run again. */
async function collect(
  { view, write }: Objects,
  stateLimitBytes = Infinity,
): Promise<number | undefined> {
  const collector = eventCollector(stateLimitBytes);
  const [key] = collector.allKeys(view);
  for (;;) {
    const plan = collector.reconcile(view, key!, {
      nowMs: NOW_MS,
      random: createSeededRandom(1),
    });
    if (plan.writes.length === 0) return plan.requeueAfterMs;
    assert.ok((await write(plan.writes)).ok);
  }
}

describe('the Event collector', () => {
  it('deletes expired Events without a list of all, which other frequent readers avoid too', async () => {
    const expired = Array.from({ length: 1_000 }, (_, at) =>
      eventOf(`old-${at}`, EXPIRED_MS - at * 1_000),
    );
    const { view, write } = await objectsWith([...expired, eventOf('new', NOW_MS - 60_000)]);
    const list: typeof view.list = (kind, namespace) => {
      assert.notEqual(kind, 'Event');
      return view.list(kind, namespace);
    };
    const guarded = { ...view, list };
    assert.deepEqual([...ownerCollector.allKeys(guarded)], []);
    assert.deepEqual(sandboxFailures(guarded), []);
    assert.equal(await collect({ view: guarded, write }), EVENT_RETENTION_MS);
    assert.deepEqual(
      view.list('Event').map(({ metadata }) => metadata?.name),
      ['new'],
    );
  });

  it("deletes the oldest Events early when they near a tenth of the state's limit", async () => {
    const fresh = Array.from({ length: 1_000 }, (_, at) => eventOf(`e-${at}`, NOW_MS - at * 1_000));
    const objects = await objectsWith(fresh);
    const eventsLimitBytes = objects.view.eventBytes() / 2;
    await collect(objects, 10 * eventsLimitBytes);
    assert.ok(objects.view.eventBytes() < eventsLimitBytes);
    const kept = objects.view.list('Event').map(({ metadata }) => Number(metadata?.name?.slice(2)));
    assert.ok(kept.length > 300);
    assert.equal(Math.max(...kept), kept.length - 1);
  });

  it('keeps an Event that was repeated, and is not blocked by one that waits for a finalizer', async () => {
    const ending = { finalizers: ['example.com/hold'], deletionTimestamp: timestamp(EXPIRED_MS) };
    const objects = await objectsWith([
      eventOf('held', EXPIRED_MS - 1_000, ending),
      eventOf('old', EXPIRED_MS),
      eventOf('repeated', EXPIRED_MS),
    ]);
    const object = {
      ...objects.view.get('Event', 'default', 'repeated')!,
      lastTimestamp: timestamp(NOW_MS),
    };
    await objects.write([{ type: 'update', kind: 'Event', object }]);
    await collect(objects);
    assert.deepEqual(
      objects.view.list('Event').map(({ metadata }) => metadata?.name),
      ['held', 'repeated'],
    );
  });
});

// Volumes that a machine attaches for its pods: once for all of them, and detached again whatever happened meanwhile.

import assert from 'node:assert/strict';
import {
  createAttachedVolumes,
  type AttachmentRecord,
  type AttachedVolumes,
} from '../../../../../actors/node/containers/volumes/attached-volumes.ts';
import type {
  RequestedVolume,
  VolumeAttacher,
} from '../../../../../actors/objects/storage/volume-attacher.ts';
import { failed, ok, SkeinError, type Result } from '../../../../../runtime/index.ts';
import { valueOf } from '../driver-compliance.ts';

const ask = (podUid: string, handle: string, life = 'first'): RequestedVolume => ({
  pod: { metadata: { name: podUid, namespace: 'default', uid: podUid } },
  name: 'data',
  source: { name: 'data', csi: { driver: 'a', volumeAttributes: { handle, life } } },
  isReadOnly: false,
});

describe('attached volumes', () => {
  let calls: string[];
  /** Calls that begin with it fail. */
  let broken: string;
  let kept: readonly AttachmentRecord[];

  const call = async <T>(text: string, value: T): Promise<Result<T>> => {
    calls.push(text);
    await Promise.resolve();
    const isBroken = broken !== '' && text.startsWith(broken);
    return isBroken ? failed(new SkeinError('unavailable', `${broken} hangs`)) : ok(value);
  };
  const bringer: VolumeAttacher = {
    name: 'test',
    volumeFor: ({ source }) => {
      const { handle = '', life = '' } = source.csi?.volumeAttributes ?? {};
      return handle === '' ? undefined : ok({ id: handle, details: { life } });
    },
    attach: ({ id }) => call(`bring ${id}`, { path: `/v/${id}`, isOwned: false }),
    takeAway: ({ id }) => call(`take away ${id}`, undefined),
    perPod: {
      open: ({ id }, { pod }) =>
        call(`open ${id} ${pod.metadata?.uid}`, { path: `/p/${id}`, isOwned: false }),
      close: ({ id }, { podUid }) => call(`close ${id} ${podUid}`, undefined),
    },
  };
  const start = (): AttachedVolumes =>
    createAttachedVolumes([bringer], {
      read: () => Promise.resolve(ok(kept)),
      write: (records) => {
        kept = structuredClone(records);
        return Promise.resolve(ok(undefined));
      },
    });
  const open = async (volumes: AttachedVolumes, asked: RequestedVolume) =>
    volumes.open(valueOf(volumes.planFor(asked)!));

  beforeEach(() => {
    calls = [];
    broken = '';
    kept = [];
  });

  it('are attached once for all pods, and detached with the last one', async () => {
    const volumes = start();
    const places = await Promise.all([open(volumes, ask('a', 'v')), open(volumes, ask('b', 'v'))]);
    const place = { path: '/p/v', isOwned: false };
    assert.deepEqual(places.map(valueOf), [place, place]);
    valueOf(await open(volumes, ask('a', 'v')));
    valueOf(await volumes.release('a'));
    assert.deepEqual(valueOf(await volumes.pods()), ['b']);
    valueOf(await volumes.release('b'));
    valueOf(await volumes.release('b'));
    const wanted = 'bring v, open v a, open v b, close v a, close v b, take away v';
    assert.equal(calls.join(', '), wanted);
    assert.deepEqual(kept, []);
    assert.equal(volumes.planFor({ ...ask('a', 'v'), source: { name: 'data' } }), undefined);
  });

  it('are recorded before they are attached, so that the next run of the peer detaches them', async () => {
    broken = 'bring';
    const failing = await open(start(), ask('a', 'v'));
    assert.match(failing.ok ? '' : failing.error.message, /bring hangs/);
    broken = '';
    const next = start();
    assert.deepEqual(valueOf(await next.pods()), ['a']);
    valueOf(await next.release('a'));
    assert.deepEqual(calls, ['bring v', 'close v a', 'take away v']);
    assert.deepEqual(kept, []);
  });

  it('are attached again by a restarted peer, since the machine may have rebooted', async () => {
    valueOf(await open(start(), ask('a', 'v')));
    valueOf(await open(start(), ask('a', 'v')));
    assert.deepEqual(calls, ['bring v', 'open v a', 'bring v', 'open v a']);
  });

  it('stay recorded until they are detached, and do not hold up other volumes', async () => {
    const volumes = start();
    valueOf(await open(volumes, ask('a', 'slow')));
    valueOf(await open(volumes, { ...ask('a', 'quick'), name: 'other' }));
    broken = 'take away slow';
    assert.equal((await volumes.release('a')).ok, false);
    assert.deepEqual(
      kept.map(({ id }) => id),
      ['slow'],
    );
    assert.deepEqual(valueOf(await volumes.pods()), ['a']);
    broken = '';
    valueOf(await volumes.release('a'));
    assert.deepEqual(kept, []);
  });

  it('that are outdated are detached before they are attached again, once no other pod uses them', async () => {
    const volumes = start();
    valueOf(await open(volumes, ask('old', 'v')));
    const early = await open(volumes, ask('new', 'v', 'second'));
    assert.match(early.ok ? '' : early.error.message, /still being detached/);
    valueOf(await volumes.release('old'));
    valueOf(await open(volumes, ask('new', 'v', 'second')));
    calls = [];
    valueOf(await open(volumes, ask('new', 'v', 'third')));
    assert.deepEqual(calls, [], 'what a pod has open stays');
    valueOf(await open(start(), ask('new', 'v', 'third')));
    assert.deepEqual(calls, ['close v new', 'take away v', 'bring v', 'open v new']);
  });
});

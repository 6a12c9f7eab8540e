// Which copy `skein volumes undelete` takes, when it waits, and which claim it writes.

import assert from 'node:assert/strict';
import { newestFirst, type Copy } from '../../../cli/storage/deleted-volumes.ts';
import {
  chooseCopy,
  isWaitingFor,
  undeletedClaim,
  whyUnsettled,
} from '../../../cli/storage/undeletion-plan.ts';
import type { UndeleteOptions } from '../../../cli/storage/undeletion-plan.ts';

const at = (minute: number): string => new Date(minute * 60_000).toISOString();
const OPTIONS: UndeleteOptions = {
  namespace: 'shop',
  claim: 'data',
  name: 'data',
  id: undefined,
  timeoutMs: 0,
};

function originOf(createdMinute?: number): Copy['status']['origin'] {
  const details = { labels: { app: 'db' }, annotations: { a: 'b' }, isEphemeral: false };
  return {
    namespace: 'shop',
    claim: 'data',
    className: 'geo-replicated',
    storage: '1Gi',
    accessModes: ['ReadWriteOnce'],
    ...(createdMinute && { details: { ...details, createdMs: createdMinute * 60_000 } }),
  };
}

const copy = (id: string, status: Partial<Copy['status']> = {}): Copy => ({
  zone: 'a',
  listedMs: 0,
  metadata: { name: `${id}.m1` },
  status: {
    id,
    node: 'm1',
    volume: 'pvc-1',
    storageClassName: 'geo-replicated',
    size: '1Gi',
    role: 'primary',
    epoch: 0,
    deletedAt: at(50),
    snapshotAt: undefined,
    remainingSeconds: 1,
    undeletingAs: undefined,
    hasData: true,
    origin: originOf(1),
    ...status,
  },
});

describe('the copies of a deleted claim', () => {
  const assertOrder = (...copies: readonly Copy[]): void => {
    const ids = (all: readonly Copy[]) => all.map(({ status }) => status.id);
    for (const given of [copies, copies.toReversed()])
      assert.deepEqual(ids(newestFirst(given)), ids(copies));
  };

  it('are ordered by their data, and not by when a machine removed them', () => {
    assertOrder(
      copy('primary', { epoch: 2 }),
      copy('standby', { epoch: 2, role: 'standby', snapshotAt: at(49), deletedAt: at(51) }),
      copy('dropped', { epoch: 2, role: 'standby', snapshotAt: at(30), deletedAt: at(52) }),
      copy('former-primary', { epoch: 1, deletedAt: at(90) }),
    );
    assertOrder(
      copy('current', { role: 'replica', epoch: 70 }),
      copy('was-off', { role: 'replica', epoch: 20, deletedAt: at(90) }),
      copy('outdated', { role: 'outdated-replica', epoch: 71 }),
    );
  });

  it('begin with the latest claim of that name', () => {
    assertOrder(
      copy('later', { volume: 'pvc-2', origin: originOf(10) }),
      copy('earlier', { epoch: 5, deletedAt: at(90) }),
    );
  });
});

describe('an undeletion', () => {
  const standby = copy('standby', { role: 'standby', origin: originOf() });
  const chosen = (copies: readonly Copy[], unknown: readonly string[], id?: string): string =>
    chooseCopy({ copies, unknown }, { ...OPTIONS, id }).status.id;

  it('takes a copy unasked only if every machine has responded', () => {
    assert.equal(chosen([standby], []), 'standby');
    assert.throws(() => chosen([standby], ['m2']), /--copy standby/);
    assert.equal(chosen([standby], ['m2'], 'standby'), 'standby');
    assert.equal(chosen([copy('primary'), standby], []), 'primary');
    assert.throws(() => chosen([copy('primary'), standby], ['m2']), /--copy primary/);
    assert.throws(() => chosen([standby], [], 'other'), /no copy "other"/);
  });

  it('continues with the copy that it has begun with', () => {
    const copies = [copy('newest'), copy('begun', { undeletingAs: 'shop/data' })];
    assert.equal(chosen(copies, []), 'begun');
    assert.throws(() => chosen(copies, [], 'newest'), /being undeleted from copy begun/);
  });

  it('waits for a volume that is on its way to the trash, but not for the standby of a lost primary', () => {
    const waits = (isStandby: boolean, unknown: readonly string[]): boolean => {
      const pending = [{ claim: 'shop/data', node: 'm1', isStandby, isLive: false }];
      return whyUnsettled({ pending, unknown }, OPTIONS) !== undefined;
    };
    assert.deepEqual(
      [waits(false, ['m2']), waits(true, []), waits(true, ['m2'])],
      [true, true, false],
    );
  });

  it('gives the claim its labels from any copy, unless it gets another name', () => {
    const labelsAs = (name: string) =>
      undeletedClaim([copy('primary'), standby], standby, { ...OPTIONS, name }).metadata?.labels;
    assert.deepEqual([labelsAs('data'), labelsAs('other')], [{ app: 'db' }, {}]);
  });
});

describe('the claim that `undelete` may take back', () => {
  it('is tied to the undeleted volume, or to its zones while it is unbound', () => {
    const metadata = { annotations: { 'skein.dev/zones': 'aws' } };
    const claims = [
      { spec: { volumeName: 'v' } },
      { metadata },
      { metadata, spec: { volumeName: 'other' } },
      {},
    ];
    assert.deepEqual(
      claims.map((claim) => isWaitingFor(claim, { volume: 'v', zones: ['aws'] })),
      [true, true, false, false],
    );
  });
});

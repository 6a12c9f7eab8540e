// The namespace `shop`, spread over three simulated zones of one peer each, with `paris` as its home zone.

import assert from 'node:assert/strict';
import { spreadOf } from '../../../actors/objects/federation/charter.ts';
import { kindsReport } from '../../../actors/objects/federation/optional-kinds.ts';
import { administratorsOf } from '../../../actors/objects/federation/zone-administrators.ts';
import { formatBehalf } from '../../../actors/objects/store/write-origin.ts';
import { call, type ApiAnswer, type ApiCall } from '../api-client.ts';
import { raiseZones } from '../federated-zones.ts';

export const ZONES = ['paris', 'london', 'office'] as const;
export const CORE = '/api/v1/namespaces/shop';
const TIMEOUT_MS = 120_000;

const apiGroup = 'rbac.authorization.k8s.io';
const ADMINISTRATORS = {
  metadata: { name: 'zone-administrators' },
  roleRef: { apiGroup, kind: 'ClusterRole', name: 'admin' },
  subjects: ZONES.map((zone) => ({ apiGroup, kind: 'Group', name: administratorsOf(zone) })),
};

export type SpreadShop = Awaited<ReturnType<typeof spreadShop>>;

export async function spreadShop(seed: number) {
  const zones = await raiseZones(seed, { paris: 1, london: 1, office: 1 });
  const peer = (zone: string) => zones.of(zone).up()[0]!.life.peer;
  const view = (zone: string) => peer(zone).objects.view;
  const records = (zone: string) => peer(zone).store.view;
  const until = (what: string, holds: () => boolean) => zones.until(what, holds, TIMEOUT_MS);
  const settle = async <T>(what: string, pending: Promise<T>): Promise<T> => {
    let isDone = false;
    void pending.finally(() => (isDone = true));
    await until(what, () => isDone);
    return pending;
  };
  const attempt = (
    zone: string,
    method: ApiCall['method'],
    path: string,
    body?: unknown,
  ): Promise<ApiAnswer> =>
    settle(path, call(zones.of(zone), zones.of(zone).up()[0]!, { method, path, body }));
  const send: typeof attempt = async (...request) => {
    const answer = await attempt(...request);
    assert.ok(answer.status >= 200 && answer.status < 300, JSON.stringify(answer));
    return answer;
  };
  /** Writes a record as the zone's leader may. */
  const put = async (zone: string, key: string, value: string): Promise<void> => {
    const transaction = { compare: [], success: [{ type: 'put', key, value } as const] };
    const onBehalfOf = formatBehalf({ type: 'leader' });
    assert.ok((await settle(key, peer(zone).store.transact(transaction, { onBehalfOf }))).ok);
  };
  const home = (zone: string): string | undefined => spreadOf(records(zone), 'shop')?.home;

  await send('paris', 'POST', '/api/v1/namespaces', { metadata: { name: 'shop' } });
  await send('paris', 'POST', `/apis/${apiGroup}/v1/namespaces/shop/rolebindings`, ADMINISTRATORS);
  await send('paris', 'POST', '/apis/skein.dev/v1/namespaces/shop/placements', {
    metadata: { name: 'placement' },
  });
  await until('all zones have the namespace and the reports', () =>
    ZONES.every(
      (zone) =>
        view(zone).get('Placement', 'shop', 'placement') !== undefined &&
        ZONES.every((other) => kindsReport.read(records(zone), other, 'shop') !== undefined),
    ),
  );
  return {
    zones,
    peer,
    view,
    records,
    until,
    settle,
    attempt,
    send,
    put,
    condition: (type: string) =>
      view(home('london')!)
        .get('Placement', 'shop', 'placement')
        ?.status?.conditions?.find((one) => one.type === type),
    isolateParis: async (): Promise<void> => {
      await zones.pass(15_000);
      for (const other of ['london', 'office']) zones.cut('paris', other);
      await until('paris is isolated', () =>
        peer('paris')
          .federation.zones()
          .every(({ isReachable }) => !isReachable),
      );
    },
    /** Resolves with the new home zone. */
    failedOver: async (): Promise<string> => {
      await until(
        'the home zone has moved',
        () => home('london') !== 'paris' && home('london') === home('office'),
      );
      await zones.pass(2_000);
      return home('london')!;
    },
  };
}

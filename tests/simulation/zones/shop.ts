// Two simulated zones that share the namespace `shop`, with the steps that tests of workloads take there.

import assert from 'node:assert/strict';
import { SHARE_WITH } from '../../../actors/objects/federation/private-namespaces.ts';
import { isPodActive, isPodReady } from '../../../actors/kinds/pod/pod-status.ts';
import { formatBehalf } from '../../../actors/objects/store/write-origin.ts';
import { spreadOf } from '../../../actors/objects/federation/charter.ts';
import { withDrained } from '../../../actors/resources/federation/evacuation-resource.ts';
import type { Operation } from '../../../consensus/index.ts';
import { call, type ApiAnswer, type ApiCall } from '../api-client.ts';
import { raiseZones } from '../federated-zones.ts';

export const CLAIMS = '/api/v1/namespaces/shop/persistentvolumeclaims';
export const APPS = '/apis/apps/v1/namespaces/shop';
export const JOBS = '/apis/batch/v1/namespaces/shop/jobs';
export const PLACEMENTS = '/apis/skein.dev/v1/namespaces/shop/placements';
const TIMEOUT_MS = 120_000;

export const claimSpec = {
  accessModes: ['ReadWriteOnce'],
  resources: { requests: { storage: '1Mi' } },
};

/** A workload of any kind, which mounts the claim if one is named. */
export function workload(name: string, claimName?: string, spec: object = {}) {
  const labels = { app: name };
  const containers = [{ name: 'main', image: 'none', command: ['simulate'] }];
  const volumes =
    claimName === undefined ? [] : [{ name: 'data', persistentVolumeClaim: { claimName } }];
  const template = { metadata: { labels }, spec: { containers, volumes } };
  return { metadata: { name }, spec: { selector: { matchLabels: labels }, template, ...spec } };
}

export function job(name: string, claimName?: string) {
  const { template } = workload(name, claimName).spec;
  const spec = { ...template.spec, restartPolicy: 'Never' };
  return { metadata: { name }, spec: { template: { ...template, spec } } };
}

export type Shop = Awaited<ReturnType<typeof openShop>>;

/** Paris is the home zone and votes. New replicas prefer the office. */
export async function openShop(seed: number, createdIn: readonly string[] = ['paris']) {
  const zones = await raiseZones(seed, { paris: 1, office: 1 });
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
  const send = async (
    method: ApiCall['method'],
    path: string,
    body?: unknown,
    zone = 'paris',
  ): Promise<ApiAnswer> => {
    const cluster = zones.of(zone);
    const answer = await settle(path, call(cluster, cluster.up()[0]!, { method, path, body }));
    assert.ok(answer.status >= 200 && answer.status < 300, JSON.stringify(answer));
    return answer;
  };
  const pods = (zone: string, app: string) =>
    view(zone)
      .list('Pod', 'shop')
      .filter((pod) => pod.metadata?.labels?.['app'] === app && isPodActive(pod));
  const ready = (app: string): readonly number[] =>
    ['paris', 'office'].map((zone) => pods(zone, app).filter(isPodReady).length);
  /** Simulated peers serve no Evacuations, so this changes the charter as that resource does. */
  const evacuate = async (zone: string, isDrained = true): Promise<void> => {
    const changed = await settle(
      'the charter',
      peer('paris').charter.change((now) => withDrained(now, zone, isDrained)),
    );
    assert.ok(changed.ok, changed.ok ? '' : changed.error.message);
  };

  for (const zone of createdIn)
    await send(
      'POST',
      '/api/v1/namespaces',
      {
        metadata: {
          name: 'shop',
          ...(zone !== 'paris' && { annotations: { [SHARE_WITH]: 'paris' } }),
        },
      },
      zone,
    );
  const spec = { zones: ['office', 'paris'], prefer: 'order' };
  await send('POST', PLACEMENTS, { metadata: { name: 'placement' }, spec });
  await until(
    'the office follows',
    () => view('office').get('Placement', 'shop', 'placement') !== undefined,
  );
  return {
    zones,
    view,
    records,
    until,
    send,
    pods,
    ready,
    evacuate,
    /** Waits until so many pods are ready in Paris and in the office. */
    runs: (app: string, paris: number, office: number) =>
      until(`${app} runs ${paris} + ${office}`, () => String(ready(app)) === `${paris},${office}`),
    volumes: () => ['paris', 'office'].map((zone) => view(zone).list('PersistentVolume').length),
    condition: (type: string, zone = 'paris') =>
      view(zone)
        .get('Placement', 'shop', 'placement')
        ?.status?.conditions?.find((one) => one.type === type),
    moveHome: async (): Promise<void> => {
      await evacuate('paris');
      await until(
        'the office is the home',
        () => spreadOf(records('office'), 'shop')?.isHome === true,
      );
      await evacuate('paris', false);
      await zones.pass(10_000);
    },
    /** Writes records as an earlier release or a restore would have left them. */
    plant: async (zone: string, success: readonly Operation[]): Promise<void> => {
      const onBehalfOf = formatBehalf({ type: 'leader' });
      const done = await settle(
        'records',
        peer(zone).store.transact({ compare: [], success }, { onBehalfOf }),
      );
      assert.ok(done.ok, done.ok ? '' : done.error.message);
    },
  };
}

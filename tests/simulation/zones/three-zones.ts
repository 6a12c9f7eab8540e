// Three simulated zones that share the namespace `shop`. Its home zone is aws.

import assert from 'node:assert/strict';
import { isPodActive, isPodReady } from '../../../actors/kinds/pod/pod-status.ts';
import { charterOf } from '../../../actors/objects/federation/charter.ts';
import { withDrained } from '../../../actors/resources/federation/evacuation-resource.ts';
import type { AlertNotification } from '../../../actors/zone/health/notification.ts';
import { ok } from '../../../runtime/index.ts';
import { call, type ApiAnswer, type ApiCall } from '../api-client.ts';
import { raiseZones } from '../federated-zones.ts';
import { APPS, PLACEMENTS, workload } from './shop.ts';

export const ZONES = ['aws', 'office', 'paris'];

export const BUDGETS = '/apis/policy/v1/namespaces/shop/poddisruptionbudgets';
export const budget = (spec: object) => ({
  metadata: { name: 'web' },
  spec: { selector: { matchLabels: { app: 'web' } }, ...spec },
});

export async function openThreeZones(
  seed: number,
  spec: object,
  officePeers = 1,
  geoVolumes = false,
) {
  const notices: { readonly by: string; readonly notice: AlertNotification }[] = [];
  const zones = await raiseZones(
    seed,
    { aws: 1, office: officePeers, paris: 1 },
    {
      geoVolumes,
      notifyReceiver: (member) => async (_receiver, notice) => {
        if (notice !== undefined) notices.push({ by: member.name, notice });
        return ok(undefined);
      },
    },
  );
  const peer = (zone: string) => zones.of(zone).up()[0]!.life.peer;
  const view = (zone: string) => peer(zone).objects.view;
  const { simulation } = zones.world;
  /** Checks ten times a virtual second, because a check after each event would cost more than the simulation. */
  const until = (what: string, holds: () => boolean, limitMs = 120_000): Promise<number> => {
    let dueMs = 0;
    const isDue = (): boolean =>
      simulation.nowMs() >= dueMs && (dueMs = simulation.nowMs() + 100) > 0;
    return zones.until(what, () => isDue() && holds(), limitMs);
  };
  const settle = async <T>(pending: Promise<T>): Promise<T> => {
    let isDone = false;
    void pending.finally(() => (isDone = true));
    await until('a response', () => isDone);
    return pending;
  };
  const request = (zone: string, asked: ApiCall): Promise<ApiAnswer> =>
    call(zones.of(zone), zones.of(zone).up()[0]!, asked);
  const send = async (method: ApiCall['method'], path: string, body?: unknown, zone = 'aws') => {
    const answer = await settle(request(zone, { method, path, body }));
    assert.ok(answer.status >= 200 && answer.status < 300, JSON.stringify(answer));
    return answer;
  };
  const pods = (zone: string, app: string) =>
    zones.of(zone).up().length === 0
      ? []
      : view(zone)
          .list('Pod', 'shop')
          .filter(
            (pod) => pod.metadata?.labels?.['app'] === app && isPodActive(pod) && isPodReady(pod),
          );
  const ready = (app: string): readonly number[] => ZONES.map((zone) => pods(zone, app).length);

  await send('POST', '/api/v1/namespaces', { metadata: { name: 'shop' } });
  await send('POST', PLACEMENTS, { metadata: { name: 'placement' }, spec });
  await until('three zones vote and have the namespace', () =>
    ZONES.every(
      (zone) =>
        charterOf(peer(zone).store.view)?.voters.length === 3 &&
        view(zone).get('Placement', 'shop', 'placement') !== undefined,
    ),
  );
  return {
    zones,
    notices,
    peer,
    view,
    until,
    settle,
    request,
    send,
    pods,
    ready,
    /** Waits until so many pods are ready in aws, the office and Paris. */
    runs: (app: string, counts: readonly number[], limitMs?: number) =>
      until(
        `${app} runs ${counts.join()}`,
        () => ready(app).join() === counts.join(),
        limitMs,
      ).catch((error: Error) => assert.fail(`${error.message}, but ${ready(app).join()}`)),
    /** Each replica requests CPU, so that it has a price. */
    deploy: (name: string, replicas: number) => {
      const body = workload(name, undefined, { replicas });
      Object.assign(body.spec.template.spec.containers[0]!, {
        resources: { requests: { cpu: '100m' } },
      });
      return send('POST', `${APPS}/deployments`, body);
    },
    setPrices: async (prices: Readonly<Record<string, number>>): Promise<void> => {
      for (const [zone, price] of Object.entries(prices)) {
        const metadata = { annotations: { 'skein.dev/price': String(price) } };
        await send(
          'PATCH',
          `/api/v1/nodes/${view(zone).list('Node')[0]!.metadata.name}`,
          { metadata },
          zone,
        );
      }
      await zones.pass(2_000);
    },
    evacuate: async (zone: string): Promise<void> => {
      const changed = await settle(
        peer('aws').charter.change((now) => withDrained(now, zone, true)),
      );
      assert.ok(changed.ok);
    },
    powerOff: (zone: string) =>
      zones
        .of(zone)
        .members()
        .forEach((member) => zones.of(zone).crash(member, 'power')),
    powerOn: (zone: string) => zones.of(zone).members().forEach(zones.of(zone).start),
  };
}

// Users of a spread namespace, at any peer of any zone: they create notes that are never deleted, and scale workloads.

import { pick, type Random } from '../../../runtime/index.ts';
import { call } from '../api-client.ts';
import type { TiedZones } from '../federated-zones.ts';

const PAUSE_MS = 2_000;

export interface ZoneClients {
  readonly stop: () => void;
  /** Notes whose answer had no warning: another zone had them by then. */
  readonly kept: () => readonly string[];
  readonly counts: () => { readonly acknowledged: number; readonly refused: number };
}

export function startZoneClients(
  zones: TiedZones,
  random: Random,
  deployments: readonly string[],
  copiesLimit: number,
): ZoneClients {
  const { simulation } = zones.world;
  const names = [...zones.zones.keys()];
  const kept: string[] = [];
  const counts = { acknowledged: 0, refused: 0 };
  let isOver = false;
  let notes = 0;

  const count = (status: number): void => {
    if (status >= 200 && status < 300) counts.acknowledged += 1;
    else counts.refused += 1;
  };

  const act = async (): Promise<void> => {
    const cluster = zones.of(pick(random, names)!);
    const peers = cluster.up();
    const peer = pick(random, peers);
    if (peer === undefined) return;
    if (random.float() < 0.7) {
      const name = `note-${(notes += 1)}`;
      const body = { metadata: { name }, data: { text: name } };
      const path = '/api/v1/namespaces/shop/configmaps';
      const { status, warnings } = await call(cluster, peer, { method: 'POST', path, body });
      count(status);
      if (status === 201 && warnings.length === 0) kept.push(name);
      return;
    }
    const name = pick(random, deployments)!;
    const replicas = 1 + random.integer(copiesLimit);
    const path = `/apis/apps/v1/namespaces/shop/deployments/${name}`;
    const body = { spec: { replicas } };
    const { status } = await call(cluster, peer, { method: 'PATCH', path, body });
    count(status);
  };

  const loop = (): void => {
    if (isOver) return;
    void act();
    simulation.schedule(PAUSE_MS * (0.5 + random.float()), loop);
  };
  loop();
  return {
    stop: () => (isOver = true),
    kept: () => kept,
    counts: () => counts,
  };
}

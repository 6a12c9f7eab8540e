// Checks after every update that a light peer holds exactly its slice of the whole state at the same revision.

import { endOfKeys } from '../../consensus/index.ts';
import { sliceDifferences } from '../actors/light-peers/partial-replica-oracle.ts';
import type { ApiCall } from './api-client.ts';
import type { Cluster } from './cluster.ts';

export const setFullPeers = (count: number | undefined): ApiCall => ({
  method: 'POST',
  path: '/apis/skein.dev/v1/fullpeersettings',
  body: { metadata: { name: 'zone' }, spec: { count } },
});

export function checkSlices(cluster: Cluster, wrong: (what: string) => void): void {
  cluster.onLightPeer(({ name }, { zoneLog: { store } }) => {
    let newest = 0;
    const check = (): void => {
      const revision = store.view.revision();
      if (revision < newest)
        wrong(`the slice of ${name} goes back from revision ${newest} to ${revision}`);
      newest = revision;
      const whole = cluster.up().find(({ life }) => life.peer.store.view.revision() >= revision);
      if (whole === undefined || revision === 1) return;
      const [difference] = sliceDifferences(store.view, whole.life.peer.zoneLog.store.view, name);
      if (difference !== undefined)
        wrong(`the slice of ${name} at revision ${revision}: ${difference}`);
    };
    const watch = (): void => {
      check();
      const ended = (reason: string): void => (reason === 'compacted' ? watch() : undefined);
      store.watch('', endOfKeys, store.view.revision(), { events: check, progress: check, ended });
    };
    watch();
  });
}

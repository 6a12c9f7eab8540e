// The dependencies of the alert duties: the doctor, the sender of notifications, and the cluster's name.

import type { Clock } from '../../../runtime/index.ts';
import { diagnose } from '../../node/health/diagnosis.ts';
import { examine } from '../../node/health/examination.ts';
import { clusterKey, parseCluster } from '../../zone/pki/records.ts';
import type { AlertWork } from '../../zone/health/alert-duties.ts';
import type { Place } from '../../zone/health/notification.ts';
import type { TellReceiver } from '../../zone/health/receivers/receiver.ts';
import { quorumWatchActor } from '../../zone/health/quorum-watch-actor.ts';
import { examinationParts } from './doctor-dependencies.ts';
import type { OpenedParts } from '../peer-parts.ts';
import { supervision } from '../supervision.ts';

const USUAL_ZONE = 'default';

/** The cluster's name for notifications, and the URL of its dashboard. */
export function placeOf({
  store,
  mesh,
}: {
  readonly store: Pick<OpenedParts['store'], 'view'>;
  readonly mesh: Pick<OpenedParts['mesh'], 'member' | 'self'>;
}): Place {
  const cluster = store.view.get(clusterKey);
  const { api = '', zone = '' } = mesh.member(mesh.self)?.facts ?? {};
  // The zone's name is used, unless it is the default.
  const isNamed = cluster === undefined || zone !== USUAL_ZONE;
  return { cluster: isNamed ? zone : parseCluster(cluster.value).name, dashboard: `${api}/ui/` };
}

export const alertWork = (
  parts: OpenedParts,
  tell: TellReceiver,
  readLog: AlertWork['readLog'],
  clock: Clock,
): AlertWork => ({
  tell,
  readLog,
  place: () => placeOf(parts),
  examine: async () => {
    const examination = await examine(examinationParts(parts, clock));
    const { silent, dead, nameOf } = examination;
    const absent = [...silent.map(({ peer }) => peer), ...dead].map(nameOf);
    return { findings: diagnose(examination).findings, absent };
  },
});

/** Alerts on the loss of quorum, when no peer can hold the alert duty. */
export function watchQuorum(parts: OpenedParts, tell: TellReceiver | undefined): void {
  if (tell === undefined) return;
  const { system, mesh, store, objects } = parts;
  const args = { store, mesh, view: objects.view, tell, place: () => placeOf(parts) };
  system.spawn('quorum-watch', quorumWatchActor, args, supervision);
}

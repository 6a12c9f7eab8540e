// Alerts as an API resource, and the list of all resources about alerts.

import type { ExtraResource, ExtraResources, ExtraRequest } from '../../api/extra-resources.ts';
import { firingIn, idOf, isOrphan, type Alert } from '../../zone/health/alert.ts';
import {
  deliveryRecords,
  topicsOf,
  type AlertDelivery,
} from '../../zone/health/pending-notifications.ts';
import { QUORUM_TIMEOUT_MS, quorumAlert } from '../../zone/health/quorum-watch-actor.ts';
import { labelsOf, silencedBy, silencesIn, withdrawnNodes } from '../../zone/health/silences.ts';
import { apiVersion, refuse, reply, timeText, type BuiltBy } from '../extra-replies.ts';
import { nameCell, textAt, type AlertDependencies } from './alert-dependencies.ts';
import { receiverResources } from './receiver-resources.ts';
import { ruleResource } from './rule-resource.ts';
import { silenceResources } from './silence-resources.ts';
import type { DiagnosisQuery } from '../../zone/health/diagnoser.ts';
import { explanationOf, type Finding } from '../../objects/health/finding.ts';
import { findingOfAlert } from '../../zone/health/finding-formats.ts';
import { remedyText } from '../../zone/health/symptoms/remedies.ts';
import { listAccess } from '../history/change-resource.ts';
import { readerOf } from './diagnosis-resources.ts';

type Diagnose = (query: DiagnosisQuery) => Promise<readonly Finding[]>;

export const alertResources = (deps: AlertDependencies, diagnose: Diagnose): ExtraResources => [
  alerts(deps, diagnose),
  ruleResource(deps),
  ...silenceResources(deps),
  ...receiverResources(deps),
];

type May = ExtraRequest['may'];

/** The alerts of so many namespaces get the cause that `skein why` finds now. The others have the stored one. */
const DIAGNOSED_NAMESPACES_LIMIT = 50;

async function findingsBehind(
  firing: readonly Alert[],
  diagnose: Diagnose,
  may: May,
): Promise<readonly Finding[]> {
  const current = firing.filter(
    ({ sample, recoveredAtMs }) => (sample ?? recoveredAtMs) === undefined,
  );
  const namespaces = [...new Set(current.map(({ namespace }) => namespace))]
    .filter(
      (namespace) =>
        namespace !== '' && listAccess(may)({ group: 'skein.dev', plural: 'findings' }, namespace),
    )
    .slice(0, DIAGNOSED_NAMESPACES_LIMIT);
  const found = namespaces.map((namespace) => diagnose({ namespace, ...readerOf(may) }));
  return (await Promise.all(found)).flat();
}

/** The cause depends on what the user may read, so it is not stored. */
function withFinding(id: string, alert: Alert, findings: readonly Finding[]): Alert {
  const finding = alert.namespace === '' ? undefined : findingOfAlert(id, findings);
  if (finding === undefined) return alert;
  const isOwn = idOf(finding) === id;
  const explanation = explanationOf(finding.why, finding.observations);
  const [remedy] = finding.remedies;
  return {
    ...alert,
    title: isOwn && finding.rule === alert.rule ? finding.title : alert.title,
    why: [isOwn ? '' : finding.title, explanation].filter(Boolean).join(': ') || alert.why,
    remedy: remedy === undefined ? alert.remedy : remedyText(remedy),
  };
}

/**
 * A user who may list alerts in a namespace sees the alerts about that namespace's objects. Alerts about machines
 * require that permission in all namespaces.
 */
function alerts(
  { store, mesh, objects, clock }: AlertDependencies,
  diagnose: Diagnose,
): ExtraResource {
  const listed = async (
    namespace: string,
    may: May,
  ): Promise<readonly ReturnType<typeof alertObject>[]> => {
    const nowMs = clock.wallMs();
    const set = [...silencesIn(store.view, objects.view).values()];
    const withdrawn = withdrawnNodes(objects.view.list('Node'));
    const why = (alert: Alert): string | undefined => silencedBy(alert, set, withdrawn, nowMs);
    const firing = new Map(
      [...firingIn(store.view)].filter(([, alert]) => !isOrphan(alert, objects.view)),
    );
    const { staleMs } = store.status();
    // This alert is not in the store, because nothing can be written without a quorum.
    if (staleMs >= QUORUM_TIMEOUT_MS) {
      // A peer that has just started does not know when the quorum was lost.
      const forMs = Number.isFinite(staleMs) ? staleMs : QUORUM_TIMEOUT_MS;
      const lost = quorumAlert({ store, mesh }, nowMs - forMs, nowMs);
      firing.set(idOf(lost), lost);
    }
    const told = deliveryRecords.list(store.view);
    const isSilenced = (alert: Alert): boolean => why(alert) !== undefined;
    const causes = new Map(
      topicsOf({ firing, isSilenced }).flatMap(({ id, followers }) =>
        followers.map((one) => [one, id] as const),
      ),
    );
    const visible = [...firing].filter(
      ([, alert]) => namespace === '' || alert.namespace === namespace,
    );
    const findings = await findingsBehind(
      visible.map(([, alert]) => alert),
      diagnose,
      may,
    );
    return visible.map(([id, alert]) =>
      alertObject(
        id,
        withFinding(id, alert, findings),
        told.get(id),
        why(alert),
        causes.get(alert),
      ),
    );
  };
  return {
    plural: 'alerts',
    singular: 'alert',
    kind: 'Alert',
    description:
      'The alerts that are firing, with their severity, cause and remedy, and the receivers that ' +
      'were notified.',
    namespaced: true,
    verbs: ['get', 'list'],
    columns: [
      { name: 'Name', type: 'string', cell: nameCell },
      { name: 'Severity', type: 'string', cell: textAt('spec', 'severity') },
      { name: 'Since', type: 'string', cell: textAt('status', 'since') },
      { name: 'Title', type: 'string', cell: textAt('spec', 'title') },
    ],
    handler: async ({ namespace, name, may }) => {
      const items = await listed(namespace, may);
      if (name === '') return reply({ kind: 'AlertList', apiVersion, metadata: {}, items });
      const found = items.find(({ metadata }) => metadata.name === name);
      return found === undefined
        ? refuse('not-found', `no alert "${name}" is firing`)
        : reply(found);
    },
  };
}

function alertObject(
  id: string,
  alert: Alert,
  told: AlertDelivery | undefined,
  silenced: string | undefined,
  cause: string | undefined,
) {
  // Release 0.2.0 stored the log's address in the alert.
  const stored: Alert & { readonly log?: unknown } = alert;
  const {
    sinceMs,
    firedAtMs,
    recoveredAtMs,
    because: _because,
    log: _log,
    namespaceUid: _uid,
    sample,
    ...spec
  } = stored;
  const { namespace } = spec;
  return {
    kind: 'Alert',
    apiVersion,
    metadata: {
      name: id,
      ...(namespace !== '' && { namespace }),
      creationTimestamp: timeText(firedAtMs),
    },
    spec: {
      ...spec,
      ...(sample && {
        labels: labelsOf(alert),
        annotations: sample.annotations,
        value: sample.value,
      }),
    },
    status: {
      state: recoveredAtMs === undefined ? 'firing' : 'recovering',
      since: timeText(sinceMs),
      told: Object.entries(told?.by ?? {}).map(([receiver, { atMs }]) => ({
        receiver,
        at: timeText(atMs),
      })),
      // The causing alert, under which this alert is reported.
      ...(cause !== undefined && { partOf: cause }),
      ...(silenced !== undefined && { silencedBy: silenced }),
    },
  };
}

export type AlertObject = BuiltBy<typeof alertObject>;

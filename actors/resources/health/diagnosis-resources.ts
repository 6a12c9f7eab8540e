// The diagnoser as API resources: `findings` for `skein why` and the dashboard, and `diagnoses` for `skein doctor`.

import type { Store } from '../../../consensus/index.ts';
import type { ExtraRequest, ExtraResource, ExtraResources } from '../../api/extra-resources.ts';
import { isNodeReady } from '../../kinds/core/node-status.ts';
import { timestamp } from '../../kinds/meta/meta.ts';
import { diagnose, type Diagnosis } from '../../node/health/diagnosis.ts';
import { examine, type ExaminationDependencies } from '../../node/health/examination.ts';
import { compareFindings, type Finding, type FindingObject } from '../../objects/health/finding.ts';
import { firingIn, idOf } from '../../zone/health/alert.ts';
import { diagnoseObjects } from '../../zone/health/diagnoser.ts';
import type { DiagnoserDependencies, DiagnosisQuery } from '../../zone/health/diagnoser.ts';
import { addsToChecks, withChecks } from '../../zone/health/doctor-findings.ts';
import {
  alertProblemOf,
  checkResultOf,
  findingStatusOf,
} from '../../zone/health/finding-formats.ts';
import { silencedBy, silencesIn, withdrawnNodes } from '../../zone/health/silences.ts';
import { apiVersion, refuse, reply, type BuiltBy } from '../extra-replies.ts';
import type { Reader } from '../../zone/health/comparison/comparison.ts';
import { listAccess } from '../history/change-resource.ts';

/** An examination queries every machine, so lists of findings share it for this long. */
const EXAMINATION_TTL_MS = 60_000;

type May = ExtraRequest['may'];
type Records = Pick<Store, 'status' | 'view'>;

const mayRead = (may: May, verb: string, resource: string): boolean =>
  may({ verb, group: 'skein.dev', resource, subresource: '', namespace: '', name: '' });

export const readerOf = (may: May): Reader => ({
  mayList: listAccess(may),
  mayReadLogs: (namespace) =>
    may({ verb: 'get', group: '', resource: 'pods', subresource: 'log', namespace, name: '' }),
});

export function diagnosisResources(
  doctor: ExaminationDependencies,
  sources: DiagnoserDependencies,
  store: Records,
): ExtraResources {
  let last:
    | { readonly state: string; readonly atMs: number; readonly result: Promise<Diagnosis> }
    | undefined;
  const examined = (ttlMs: number): Promise<Diagnosis> => {
    const nodes = sources.view.list('Node');
    const taints = nodes.map(({ spec }) => spec?.taints?.length);
    const state = `${store.status().staleMs > 0} ${nodes.map(isNodeReady).join()} ${taints.join()}`;
    const atMs = sources.clock.monotonicMs();
    if (last?.state !== state || atMs - last.atMs >= ttlMs)
      last = {
        state,
        atMs,
        result: examine(doctor, ttlMs === 0).then(diagnose),
      };
    return last.result;
  };
  return [
    diagnoses(() => examined(0), sources),
    findings(() => examined(EXAMINATION_TTL_MS), sources, store),
  ];
}

const diagnoses = (
  examined: () => Promise<Diagnosis>,
  sources: DiagnoserDependencies,
): ExtraResource => ({
  plural: 'diagnoses',
  singular: 'diagnosis',
  kind: 'Diagnosis',
  description:
    'Checks all peers and objects, and responds with the findings of `skein doctor`. Any name is accepted. With `logs=true`, it also reads the logs of workloads without a symptom.',
  verbs: ['get'],
  handler: async ({ name, query, may }) => {
    const [diagnosis, ofObjects] = await Promise.all([
      examined(),
      mayRead(may, 'list', 'findings')
        ? diagnoseObjects(sources, {
            namespace: '',
            searchesLogs: query.get('logs') === 'true',
            ...readerOf(may),
          })
        : [],
    ]);
    const all = [...diagnosis.findings, ...ofObjects.filter(addsToChecks).map(checkResultOf)];
    const faultsFirst = all.toSorted(
      (a, b) => Number(a.severity === 'note') - Number(b.severity === 'note'),
    );
    return reply(diagnosisObject(name, { ...diagnosis, findings: faultsFirst }));
  },
});

const diagnosisObject = (name: string, status: Diagnosis) => ({
  kind: 'Diagnosis',
  apiVersion,
  metadata: { name },
  status,
});

export type DiagnosisObject = BuiltBy<typeof diagnosisObject>;

/** Null if the parameter is invalid. */
function parseAbout(text: string | null, namespace: string): DiagnosisQuery['about'] | null {
  if (text === null) return undefined;
  if (/^https?:\/\//i.test(text)) return URL.canParse(text) ? new URL(text) : null;
  const [, kind, name] = /^([A-Z]\w*)\/([^/]+)$/.exec(text) ?? [];
  return kind === undefined || name === undefined ? null : { kind, namespace, name };
}

function findingObjects(
  listed: readonly Finding[],
  { view, clock }: DiagnoserDependencies,
  store: Records,
): readonly FindingObject[] {
  const firing = firingIn(store.view);
  const silences = [...silencesIn(store.view, view).values()];
  const withdrawn = withdrawnNodes(view.list('Node'));
  const objects = listed.map((finding) => {
    const status = findingStatusOf(finding);
    const { subject, affects } = status;
    const alerts = [subject, ...affects].flatMap((one) => firing.get(idOf(one)) ?? []);
    const sinceMs = firing.get(idOf(subject))?.sinceMs;
    const silence = silencedBy(alertProblemOf(finding), silences, withdrawn, clock.wallMs());
    return {
      kind: 'Finding',
      apiVersion,
      metadata: {
        name: idOf(subject),
        ...(subject.namespace !== '' && { namespace: subject.namespace }),
      },
      status: {
        ...status,
        // An alert remembers the first of several failures, which the objects have forgotten.
        ...(sinceMs !== undefined &&
          sinceMs < (finding.sinceMs ?? Infinity) && { since: timestamp(sinceMs) }),
        ...(alerts.some(({ recoveredAtMs }) => recoveredAtMs === undefined) && {
          isAlerting: true,
        }),
        ...(silence !== undefined && { silencedBy: silence }),
      },
    };
  });
  // An alert may have moved a finding's start back.
  return objects.sort((a, b) => compareFindings(a.status, b.status));
}

const statusCell =
  (key: 'impact' | 'title') =>
  (object: object): string =>
    (object as FindingObject).status[key];

const findings = (
  examined: () => Promise<Diagnosis>,
  sources: DiagnoserDependencies,
  store: Records,
): ExtraResource => ({
  plural: 'findings',
  singular: 'finding',
  kind: 'Finding',
  description:
    'What is wrong now, worst first: each root cause with what changed before it, its evidence, consequences and remedies. The query parameter ' +
    '`about=KIND/NAME` or `about=URL` selects the findings that concern one object or URL. With `starting=true`, they ' +
    'include what is still normal, such as a pod that is starting. With `request=true`, the peer sends one request for ' +
    'the URL to an ingress proxy. With `logs=true`, it also reads the logs of workloads without a symptom. With ' +
    '`users=true`, they include the faults of workloads that use the object, unless those have another known cause.',
  namespaced: true,
  verbs: ['list'],
  columns: [
    {
      name: 'Name',
      type: 'string',
      cell: (object) => (object as unknown as FindingObject).metadata.name,
    },
    { name: 'Impact', type: 'string', cell: statusCell('impact') },
    { name: 'Title', type: 'string', cell: statusCell('title') },
  ],
  handler: async ({ namespace, query, may }) => {
    const about = parseAbout(query.get('about'), namespace);
    if (about === null)
      return refuse(
        'invalid',
        `about=${query.get('about')} is neither KIND/NAME, such as Deployment/web, nor a URL`,
      );
    const isMachine = about !== undefined && 'kind' in about && about.kind === 'Node';
    const hasChecks =
      namespace === '' && (about === undefined || isMachine) && mayRead(may, 'get', 'diagnoses');
    const [found, checks] = await Promise.all([
      diagnoseObjects(sources, {
        namespace,
        about,
        includesNormal: query.get('starting') === 'true',
        sendsRequest: query.get('request') === 'true',
        searchesLogs: query.get('logs') === 'true',
        includesUsers: query.get('users') === 'true',
        ...readerOf(may),
      }),
      hasChecks ? examined().then((diagnosis) => diagnosis.findings) : [],
    ]);
    const relevant = isMachine ? checks.filter(({ peers }) => peers.includes(about.name)) : checks;
    return reply({
      kind: 'FindingList',
      apiVersion,
      metadata: {},
      items: findingObjects(withChecks(found, relevant), sources, store),
    });
  },
});

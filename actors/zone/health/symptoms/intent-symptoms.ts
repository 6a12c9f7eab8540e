// Symptoms that no status shows: an object asks for something that is not carried out.

import type { LabelSelector } from 'kubernetes-types/meta/v1.d.ts';
import type { KubernetesObject, Stored } from '../../../kinds/kinds.ts';
import { controllerOf, parseTimestamp } from '../../../kinds/meta/meta.ts';
import { lastingContainers } from '../../../kinds/pod/lasting-containers.ts';
import { isPodActive } from '../../../kinds/pod/pod-status.ts';
import {
  formatSelector,
  matchesLabels,
  selectorOf,
  selectorOfLabels,
} from '../../../kinds/values/label-selectors.ts';
import type { Subject } from '../../../objects/health/finding.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import { variablesOf } from './dependencies.ts';
import { podsOf, type WorkloadKind } from './owners.ts';
import { podSpecProblems } from './pod-spec-symptoms.ts';
import { editRemedy, patchRemedy, runRemedy, targetOf } from './remedies.ts';
import { risk } from './risk.ts';
import { templatesIn } from './service-symptoms.ts';
import { createdMs, subjectOf, subjectText, type Observations, type Problem } from './symptom.ts';
import { dataChangedMs } from '../../../kinds/meta/data-changes.ts';
import { isComposeDatabase } from '../../../kinds/apps/lone-writer.ts';

/** A budget or a network policy whose selector matches neither a pod nor a workload. */
function selectorProblems(
  kind: string,
  object: KubernetesObject,
  given: LabelSelector | undefined,
  view: ObjectView,
): readonly Problem[] {
  const subject = subjectOf(kind, object);
  const selector = selectorOf(given) ?? [];
  const templates = templatesIn(view, subject.namespace);
  const isIdle =
    selector.length > 0 &&
    controllerOf(object) === undefined &&
    view.listSelected('Pod', subject.namespace, selector).length === 0 &&
    !templates.some(({ labels }) => matchesLabels(selector, labels));
  const [only, other] = templates;
  const hint =
    only === undefined || other !== undefined
      ? ''
      : `; the pods of ${subjectText(only.owner)} have ${formatSelector(selectorOfLabels(only.labels) ?? [])}`;
  return isIdle
    ? [
        risk(
          'no-effect',
          `${subjectText(subject)} protects no pod`,
          `no pod has the labels ${formatSelector(selector)}${hint}`,
          createdMs(object),
          [editRemedy('Correct its selector, or delete it', subject)],
        ),
      ]
    : [];
}

export const policyProblems = (
  policy: Stored<'NetworkPolicy'>,
  { view }: Observations,
): readonly Problem[] => selectorProblems('NetworkPolicy', policy, policy.spec?.podSelector, view);

export function budgetProblems(
  budget: Stored<'PodDisruptionBudget'>,
  { view }: Observations,
): readonly Problem[] {
  const subject = subjectOf('PodDisruptionBudget', budget);
  const { expectedPods = 0, desiredHealthy = 0 } = budget.status ?? {};
  // An operator may forbid the eviction of a primary on purpose, and move it by itself.
  if (expectedPods === 0 || desiredHealthy < expectedPods || controllerOf(budget) !== undefined)
    return selectorProblems(subject.kind, budget, budget.spec?.selector, view);
  const why = `it needs ${desiredHealthy} of its ${expectedPods} pods, so a drain of their machines never ends`;
  const patch = { spec: { minAvailable: null, maxUnavailable: 1 } };
  return [
    risk('blocks-drains', `${subjectText(subject)} allows no eviction`, why, createdMs(budget), [
      { text: 'Run one more replica' },
      patchRemedy('Allow the eviction of one pod', 'Allow one eviction', subject, patch),
    ]),
  ];
}

/** The Secrets and ConfigMaps that the containers read only when they start. */
function startInputsOf(pod: Stored<'Pod'>, view: ObjectView): readonly Subject[] {
  const {
    metadata: { namespace },
    spec,
  } = pod;
  const mounted = lastingContainers(spec)
    .flatMap(({ volumeMounts = [] }) => volumeMounts.filter(({ subPath }) => subPath))
    .flatMap((mount): readonly Subject[] => {
      const { secret, configMap } = spec?.volumes?.find(({ name }) => name === mount.name) ?? {};
      const name = secret?.secretName ?? configMap?.name;
      return name === undefined ? [] : [{ kind: secret ? 'Secret' : 'ConfigMap', namespace, name }];
    });
  return [...variablesOf(pod, view).flatMap(({ source }) => source ?? []), ...mounted];
}

function staleProblems(
  owner: Subject,
  pods: readonly Stored<'Pod'>[],
  view: ObjectView,
): readonly Problem[] {
  const startedMs = ({ status }: Stored<'Pod'>): number =>
    Math.min(
      ...(status?.containerStatuses ?? []).map(
        ({ state }) => parseTimestamp(state?.running?.startedAt) ?? Infinity,
      ),
    );
  const [oldest] = pods.filter(isPodActive).toSorted((a, b) => createdMs(a) - createdMs(b));
  if (oldest === undefined || owner.kind === 'ReplicaSet') return [];
  return startInputsOf(oldest, view)
    .map((input) => ({
      input,
      changedMs: dataChangedMs(view.get(input.kind as 'Secret', input.namespace, input.name) ?? {}),
    }))
    .filter(({ changedMs }) => changedMs > startedMs(oldest))
    .slice(0, 1)
    .map(({ input, changedMs }) =>
      risk(
        'outdated-pods',
        `${subjectText(owner)} may run with outdated configuration`,
        `${subjectText(input)} was changed after pod ${oldest.metadata.name} started, and variables and subPath mounts keep their old values`,
        changedMs,
        [runRemedy('Restart it', owner.namespace, 'rollout', 'restart', targetOf(owner))],
      ),
    );
}

/** A changed template that no controller rolls out. */
function heldProblems(
  owner: Subject,
  object: Stored<WorkloadKind>,
  pods: readonly Stored<'Pod'>[],
): readonly Problem[] {
  const { paused, updateStrategy } = (object.spec ?? {}) as {
    readonly paused?: boolean;
    readonly updateStrategy?: { readonly type?: string };
  };
  const { updatedReplicas, updatedNumberScheduled, observedGeneration } = (object.status ??
    {}) as Readonly<Record<string, number | undefined>>;
  const outdated =
    pods.filter(isPodActive).length - (updatedReplicas ?? updatedNumberScheduled ?? 0);
  const isHeld = paused === true || updateStrategy?.type === 'OnDelete';
  if (
    !isHeld ||
    outdated <= 0 ||
    observedGeneration !== object.metadata.generation ||
    controllerOf(object) !== undefined
  )
    return [];
  const title = `${subjectText(owner)} does not roll out its last change`;
  const rolling = { spec: { updateStrategy: { type: 'RollingUpdate' } } };
  const [why, remedy] =
    paused === true
      ? [
          'it is paused',
          patchRemedy('Resume the rollout', 'Resume', owner, { spec: { paused: false } }),
        ]
      : [
          'its updateStrategy is OnDelete',
          patchRemedy(
            'Delete its pods, or let them be replaced in turn',
            'Roll out',
            owner,
            rolling,
          ),
        ];
  return [
    {
      ...risk(
        'outdated-pods',
        title,
        `${why}, so ${outdated} of its pods keep an earlier template`,
        0,
        [remedy],
      ),
      sinceMs: undefined,
    },
  ];
}

function rivalProblems(owner: Subject, view: ObjectView): readonly Problem[] {
  const [first, second] = view
    .list('HorizontalPodAutoscaler', owner.namespace)
    .filter(
      ({ spec }) =>
        spec?.scaleTargetRef.kind === owner.kind && spec.scaleTargetRef.name === owner.name,
    );
  if (first === undefined || second === undefined) return [];
  const why = `both ${first.metadata.name} and ${second.metadata.name} set its replicas`;
  return [
    risk(
      'cannot-scale',
      `${subjectText(owner)} has several autoscalers`,
      why,
      Math.max(createdMs(first), createdMs(second)),
      [
        editRemedy(
          `Put all metrics into ${first.metadata.name}, and delete the other`,
          subjectOf('HorizontalPodAutoscaler', first),
        ),
      ],
    ),
  ];
}

/** The API refuses this, but Skein stops no pod of a database that was scaled before it did so. */
function sharedDatabaseProblems(owner: Subject, object: Stored<WorkloadKind>): readonly Problem[] {
  if (owner.kind !== 'Deployment') return [];
  const deployment = object as Stored<'Deployment'>;
  const { replicas = 1 } = deployment.spec ?? {};
  if (replicas <= 1 || !isComposeDatabase(deployment)) return [];
  const text =
    'Take a dump from each pod, remove `replicas` from the Compose file, and keep one pod';
  return [
    {
      rule: 'shared-database',
      impact: 'degraded',
      title: `${subjectText(owner)} is a database with ${replicas} replicas on the same files`,
      why: 'servers that share their files overwrite what the others have committed',
      remedies: [runRemedy(text, owner.namespace, 'scale', targetOf(owner), '--replicas', '1')],
      afterMs: 0,
    },
  ];
}

export function workloadIntentProblems(
  kind: WorkloadKind,
  object: Stored<WorkloadKind>,
  { view }: Observations,
): readonly Problem[] {
  if (object.metadata.deletionTimestamp !== undefined) return [];
  const owner = subjectOf(kind, object);
  const pods = podsOf(kind, object, view);
  return [
    ...sharedDatabaseProblems(owner, object),
    ...heldProblems(owner, object, pods),
    ...staleProblems(owner, pods, view),
    ...rivalProblems(owner, view),
    ...pods
      .filter(isPodActive)
      .slice(0, 1)
      .flatMap((pod) => podSpecProblems(owner, pod, view)),
  ];
}

// Pod Security admission: enforces the Pod Security Standards that a namespace's labels name.

import type { Namespace, Pod } from 'kubernetes-types/core/v1.d.ts';
import { formatFieldErrors, type FieldError } from '../../kinds/rules/field-errors.ts';
import type { KindId, KubernetesObject } from '../../kinds/kinds.ts';
import { controllerOf } from '../../kinds/meta/meta.ts';
import { sameValue } from '../../kinds/rules/field-rules.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { forbidden, type AdmissionRequest, type Refusal } from '../admission-request.ts';
import { checkedPod, type Violation } from './checked-pod.ts';
import {
  hasStandards,
  isOpen,
  isSame,
  isStricter,
  PREFIX,
  standardsOf,
  standardText,
  type Standard,
} from './security-levels.ts';
import { violationsOf } from './standard-rules.ts';
import {
  TEMPLATED_KINDS,
  ENFORCE_LABEL,
  BASELINE,
  baselineViolations,
  enforcedLevel,
  podIn,
  privilegedCommand,
} from '../machine-access/default-level.ts';
import { isMirror } from '../../kinds/pod/mirror-pod.ts';

/** The maximum number of existing pods to check when a namespace becomes stricter. */
const PODS_LIMIT = 1_000;

type View = Pick<ObjectView, 'get' | 'list'>;

const hasPod = (id: KindId): boolean => id === 'Pod' || TEMPLATED_KINDS.some((kind) => kind === id);

/** Subresources of pods that change no container. */
const HARMLESS: ReadonlySet<string> = new Set(
  'attach binding eviction exec log portforward proxy status'.split(' '),
);

/** Whether Pod Security may apply to objects of this kind. */
export const mayBeSecured = (id: KindId): boolean => id === 'Namespace' || hasPod(id);

/**
 * What the level of an unlabelled namespace refuses. Unlike a label, it refuses a workload too, so that a chart fails
 * when it is applied. An update that asks for nothing new passes.
 */
export function refuseByDefault(
  view: Pick<View, 'get'>,
  request: AdmissionRequest,
): Refusal | undefined {
  const { served, subresource, operation, object, old, namespace, user } = request;
  const isMeant = served.id === 'Pod' ? !HARMLESS.has(subresource) : subresource === '';
  if (!hasPod(served.id) || !isMeant || !['CREATE', 'UPDATE'].includes(operation)) return undefined;
  const home = view.get('Namespace', '', namespace);
  if (home?.metadata.labels?.[ENFORCE_LABEL] !== undefined) return undefined;
  if (enforcedLevel(home) === 'privileged') return undefined;
  // The machine's own root has started a static pod, of which this is only the picture.
  if (user.groups.includes('system:nodes') && isMirror(object as Pod)) return undefined;
  const why = whyBeyondBaseline(served.id, object!, old, namespace);
  // By default, `kubectl debug` asks for the capability SYS_PTRACE.
  const hint =
    subresource === 'ephemeralcontainers'
      ? '\nOr give kubectl debug the flag --profile=baseline'
      : '';
  return why === undefined ? undefined : forbidden(request, why + hint);
}

/** Undefined if the object has no pod that needs more than `baseline`, or had the same one before. */
export function whyBeyondBaseline(
  id: KindId,
  next: KubernetesObject,
  old: KubernetesObject | undefined,
  namespace: string,
): string | undefined {
  if (!hasPod(id) || (old !== undefined && isSamePod(id, next, old))) return undefined;
  const violations = baselineViolations(next);
  if (violations.length === 0) return undefined;
  return `violates PodSecurity "${standardText(BASELINE)}": ${formatViolations(violations)}. A cluster administrator can let the pods of this namespace control their machines: ${privilegedCommand(namespace)}`;
}

const isSamePod = (id: KindId, next: KubernetesObject, old: KubernetesObject): boolean =>
  id === 'Pod' ? !isNewImage(next as Pod, old as Pod) : sameValue(podIn(next), podIn(old));

export function concernsSecurity(view: Pick<View, 'get'>, request: AdmissionRequest): boolean {
  const { served, subresource, operation, object, old, namespace } = request;
  if (operation !== 'CREATE' && operation !== 'UPDATE') return false;
  if (served.id === 'Namespace') {
    const labels = [object, old].map((one) => one?.metadata?.labels);
    return subresource === '' && labels.some((one) => hasStandards(one));
  }
  const isMeant = served.id === 'Pod' ? !HARMLESS.has(subresource) : subresource === '';
  if (!isMeant || !hasPod(served.id)) return false;
  const { standards, errors } = standardsOf(view.get('Namespace', '', namespace)?.metadata.labels);
  return errors.length > 0 || !isOpen(standards);
}

/** Formats violations, for example as `host namespaces (hostPID=true), privileged (...)`. */
const formatViolations = (violations: readonly Violation[]): string =>
  violations.map(({ reason, detail }) => `${reason} (${detail})`).join(', ');

export function checkPodSecurity(view: View, request: AdmissionRequest): Refusal | undefined {
  if (!concernsSecurity(view, request)) return undefined;
  if (request.served.id === 'Namespace') return checkNamespace(view, request);
  const { object, old, observer, namespace, served } = request;
  if (served.id === 'Pod' && old !== undefined && !isNewImage(object as Pod, old as Pod)) {
    return undefined;
  }
  const { spec, metadata } = podIn(object!);
  if (spec === undefined) return undefined;
  const pod = checkedPod(metadata, spec);
  const { standards, errors } = standardsOf(view.get('Namespace', '', namespace)?.metadata.labels);
  const { enforce, audit, warn } = standards;
  const note = (key: string, text: string): void => observer.annotate(`${PREFIX}${key}`, text);
  if (errors.length > 0) note('error', `Failed to parse policy: ${formatFieldErrors(errors)}`);
  const broken = (standard: Standard): string => formatViolations(violationsOf(standard, pod));
  const audited = broken(audit);
  const would = (standard: Standard, what: string): string =>
    `would violate PodSecurity "${standardText(standard)}": ${what}`;
  if (audited !== '') note('audit-violations', would(audit, audited));
  if (served.id === 'Pod') {
    note('enforce-policy', standardText(enforce));
    const refused = broken(enforce);
    if (refused !== '') {
      return forbidden(request, `violates PodSecurity "${standardText(enforce)}": ${refused}`);
    }
  }
  const warned = broken(warn);
  if (warned !== '') observer.warn(would(warn, warned));
  return undefined;
}

/** An update of a running pod can only change images and add ephemeral containers. */
function isNewImage(next: Pod, old: Pod): boolean {
  const images = ({ spec }: Pod) =>
    [spec?.initContainers, spec?.containers, spec?.ephemeralContainers].map((containers) =>
      (containers ?? []).map(({ name, image }) => ({ name, image })),
    );
  return !sameValue(images(next), images(old));
}

const invalidLabels = (
  { served, name }: AdmissionRequest,
  errors: readonly FieldError[],
): Refusal => ({
  code: 422,
  reason: 'Invalid',
  message: `Namespace ${JSON.stringify(name)} is invalid: ${formatFieldErrors(errors)}`,
  details: {
    name,
    kind: served.names.kind,
    causes: errors.map(({ path, reason, message }) => ({ reason, message, field: path })),
  },
});

/**
 * Validates a namespace's Pod Security labels. A request that makes them stricter gets warnings about existing pods
 * that would be refused.
 */
function checkNamespace(view: View, request: AdmissionRequest): Refusal | undefined {
  const { object, old, name, observer } = request;
  const next = standardsOf((object as Namespace).metadata?.labels);
  const before = standardsOf(old?.metadata?.labels);
  const isNew = old === undefined || !sameValue(next.errors, before.errors);
  if (next.errors.length > 0 && isNew) return invalidLabels(request, next.errors);
  const enforce = next.standards.enforce;
  const was = before.standards.enforce;
  const isRelaxed = enforce.version === was.version && !isStricter(enforce.level, was.level);
  if (old === undefined || isSame(enforce, was) || isRelaxed) return undefined;
  for (const warning of podWarnings(view, name, enforce)) observer.warn(warning);
  return undefined;
}

function podWarnings(view: View, namespace: string, standard: Standard): readonly string[] {
  if (standard.level === 'privileged') return [];
  const pods = onePerOwnerFirst(view.list('Pod', namespace));
  const found = new Map<string, string[]>();
  for (const { metadata, spec } of pods.slice(0, PODS_LIMIT)) {
    const violations = violationsOf(standard, checkedPod(metadata, spec!));
    const what = violations.map(({ reason }) => reason).join(', ');
    if (what !== '') found.set(what, [...(found.get(what) ?? []), metadata.name]);
  }
  const lines = [...found].map(([what, names]) => {
    const [first, ...others] = names.toSorted();
    const more = others.length === 1 ? '1 other pod' : `${others.length} other pods`;
    return others.length === 0 ? `${first}: ${what}` : `${first} (and ${more}): ${what}`;
  });
  const start = 'new PodSecurity enforce level only checked against the first';
  return [
    ...(pods.length > PODS_LIMIT ? [`${start} ${PODS_LIMIT} of ${pods.length} existing pods`] : []),
    ...(lines.length > 0
      ? [
          `existing pods in namespace "${namespace}" violate the new PodSecurity enforce level "${standardText(standard)}"`,
        ]
      : []),
    ...lines.toSorted(),
  ];
}

/** Moves one pod of each controller to the front of the list, because pods with the same controller are alike. */
function onePerOwnerFirst<P extends KubernetesObject>(pods: readonly P[]): readonly P[] {
  const seen = new Set<string>();
  const first: P[] = [];
  const others: P[] = [];
  for (const pod of pods) {
    const uid = controllerOf(pod)?.uid;
    (uid !== undefined && seen.has(uid) ? others : first).push(pod);
    if (uid !== undefined) seen.add(uid);
  }
  return [...first, ...others];
}

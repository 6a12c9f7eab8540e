// Runs admission on the writes of controllers and peers. The API server has already admitted the writes of users.
//
//   write --> no webhook or policy matches: written at once
//         --> mutated and validated first, while the writer keeps working; a refusal is the error `forbidden`

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import type { Store, Transaction } from '../../consensus/index.ts';
import { failed, ok, SkeinError, type Clock, type Random } from '../../runtime/index.ts';
import { formatFieldErrors } from '../kinds/rules/field-errors.ts';
import { sameValue } from '../kinds/rules/field-rules.ts';
import type { KubernetesObject } from '../kinds/kinds.ts';
import { admissionRevision, underAdmission } from '../objects/store/admission-record.ts';
import type { Behalf } from '../objects/store/write-origin.ts';
import type { Objects, ObjectWrite, ProposedWrite, RefusedWrite } from '../objects/objects.ts';
import { admitPod } from '../objects/pod-admission/admission.ts';
import { ADMISSION_TIMEOUT_MS, type Admission } from './admission.ts';
import { forbidden, internalError, isRefusal, type AdmissionRequest } from './admission-request.ts';
import { prepareMutated } from './changed-object.ts';
import { recomputeCharges, withoutExcess } from './changed-charges.ts';
import { refused, type AdmissionResult } from './refused-write.ts';
import { seenWrite, type SeenWrite } from './observed-write.ts';
import type { Requester } from '../kinds/kind-definition.ts';

export interface AdmittedObjectsOptions {
  readonly objects: Objects;
  readonly store: Pick<Store, 'view'>;
  readonly admission: Admission;
  /** Whether writes made on behalf of this writer have already passed admission. */
  readonly isSeen: (behalf: Behalf) => boolean;
  /** The name of this peer's Node. */
  readonly node: string;
  readonly clock: Clock;
  readonly random: Random;
}

type Also = Pick<Transaction, 'compare' | 'success'>;

/** Duties whose controller has a different name in Kubernetes. */
const CONTROLLERS: Readonly<Record<string, string>> = {
  'cron-job': 'cronjob-controller',
  'owner-collector': 'generic-garbage-collector',
  'namespace-collector': 'namespace-controller',
  'replica-set': 'replicaset-controller',
  'stateful-set': 'statefulset-controller',
};

const everybody = 'system:authenticated';

/** The user names under which webhooks and policies see controllers and peers. They are the same as in Kubernetes. */
function userOfWriter(behalf: Behalf | undefined, node: string): Requester {
  if (behalf?.type !== 'duty') {
    return { name: `system:node:${node}`, groups: ['system:nodes', everybody] };
  }
  const { duty } = behalf;
  if (duty.startsWith('scheduler')) return { name: 'system:kube-scheduler', groups: [everybody] };
  const accounts = 'system:serviceaccounts';
  return {
    name: `system:serviceaccount:kube-system:${CONTROLLERS[duty] ?? `${duty}-controller`}`,
    groups: [accounts, `${accounts}:kube-system`, everybody],
  };
}

export function createAdmittedObjects(options: AdmittedObjectsOptions): Objects {
  const { objects, store, admission, isSeen, node, clock, random } = options;
  const { view } = objects;

  const requestOf = (write: ObjectWrite, behalf: Behalf | undefined, waits: () => void) => {
    const { namespace = '', name = '' } = write.object.metadata ?? {};
    if (!admission.isNeeded(write.kind)) return undefined;
    const served = view.kinds().stored(write.kind);
    const seen = seenWrite(write, view);
    if (served === undefined || seen === undefined) return undefined;
    const request: AdmissionRequest = {
      ...seen,
      served,
      namespace,
      name,
      user: userOfWriter(behalf, node),
      options: {},
      isDryRun: false,
      untilMs: clock.monotonicMs() + ADMISSION_TIMEOUT_MS,
      observer: { warn: () => undefined, annotate: () => undefined, waits },
    };
    return admission.concerns(request) ? { request, seen } : undefined;
  };

  /** Reapplies the server's built-in pod admission after a mutation. */
  const complete = (request: AdmissionRequest) => (object: KubernetesObject) => {
    if (request.served.id !== 'Pod' || request.operation !== 'CREATE') return object;
    const admitted = admitPod(object as Pod, { view, random });
    if (!('forbidden' in admitted)) return admitted;
    const { forbidden: why, invalid } = admitted;
    return forbidden(request, invalid.length > 0 ? formatFieldErrors(invalid) : why);
  };

  const admitted = async (
    write: ObjectWrite,
    request: AdmissionRequest,
    { part }: SeenWrite,
  ): Promise<ObjectWrite | SkeinError> => {
    const changed = await admission.mutate(request, complete(request));
    if (changed !== undefined && isRefusal(changed)) return refused(write, changed);
    let { object } = request;
    const { served, other, old, user } = request;
    if (changed !== undefined && changed !== object && other === undefined) {
      const change = { changed, old, part, user, nowMs: clock.wallMs() };
      const prepared = prepareMutated(served, change);
      if (!prepared.ok) return refused(write, internalError(prepared.message));
      object = prepared.object;
    }
    const refusal = await admission.validate({ ...request, object });
    if (refusal !== undefined) return refused(write, refusal);
    return object === request.object ? write : { ...write, object: object! };
  };

  const write: Objects['write'] = async (writes, also, behalf, asking = {}) => {
    if (behalf !== undefined && isSeen(behalf)) return objects.write(writes, also, behalf);
    const { waits = () => undefined, without } = asking;
    const requestsOf = (all: readonly ObjectWrite[]) =>
      all.map((one) => requestOf(one, behalf, waits));
    const found = requestsOf(writes);
    if (found.every((one) => one === undefined)) return objects.write(writes, also, behalf);
    const decidedAt = admissionRevision(store.view);
    const admitAll = (
      all: readonly ObjectWrite[],
      requests: ReturnType<typeof requestsOf>,
      known: CachedAdmission = () => undefined,
    ): Promise<readonly AdmissionResult[]> =>
      Promise.all(
        all.map(async (one, i) => {
          const about = requests[i];
          if (about === undefined) return one;
          return known(one) ?? admitted(one, about.request, about.seen);
        }),
      );
    let proposed: ProposedWrite = { writes, ...(also !== undefined && { also }) };
    let results = withoutExcess(view, writes, await admitAll(writes, found));
    const refusals = refusedOf(writes, results);
    const rest = refusals.length === 0 ? undefined : without?.(refusals);
    if (rest !== undefined) {
      const isNothing = rest.writes.length === 0 && (rest.also?.success ?? []).length === 0;
      if (isNothing) return ok({ revision: view.revision() });
      results = await admitAll(rest.writes, requestsOf(rest.writes), answersFor(writes, results));
      proposed = rest;
    }
    const next: ObjectWrite[] = [];
    for (const one of results) {
      if (one instanceof SkeinError) return failed(one);
      next.push(one);
    }
    const charged = recomputeCharges(view, proposed.writes, next);
    if (charged instanceof SkeinError) return failed(charged);
    const { compare = [], success = [] }: Partial<Also> = proposed.also ?? {};
    const under = { compare: [...compare, ...underAdmission(store.view, decidedAt)], success };
    return objects.write(charged, under, behalf);
  };

  return { view, write };
}

type CachedAdmission = (write: ObjectWrite) => AdmissionResult | undefined;

const refusedOf = (
  writes: readonly ObjectWrite[],
  results: readonly AdmissionResult[],
): readonly RefusedWrite[] =>
  results.flatMap((result, i) =>
    result instanceof SkeinError ? [{ write: writes[i]!, why: result.message }] : [],
  );

/** Admission is not repeated for a new object that is unchanged. */
function answersFor(
  writes: readonly ObjectWrite[],
  results: readonly AdmissionResult[],
): CachedAdmission {
  const known = new Map(writes.map((write, i) => [write.object.metadata?.uid, i]));
  return ({ type, object }) => {
    const at = type === 'create' ? known.get(object.metadata?.uid) : undefined;
    return at !== undefined && sameValue(writes[at]!.object, object) ? results[at] : undefined;
  };
}

// The scale subresource: reads and sets the number of replicas, as autoscaling/v1's Scale.

import type { Deployment, ReplicaSet } from 'kubernetes-types/apps/v1.d.ts';
import type { ReplicationController } from 'kubernetes-types/core/v1.d.ts';
import { isObject } from '../../../runtime/index.ts';
import type { NamedKind } from '../../kinds/kind-definition.ts';
import type { KubernetesObject } from '../../kinds/kinds.ts';
import { fieldAt, textAt, USUAL_SCALE, withFieldAt } from '../../kinds/scale-paths.ts';
import type { ScalePaths } from '../../kinds/scale-paths.ts';
import {
  formatSelector,
  selectorOf,
  selectorOfLabels,
  type Selector,
} from '../../kinds/values/label-selectors.ts';
import { asRemoteUserSees } from '../federation/remote-identifiers.ts';
import { answer, namesOf, type Exchange } from '../exchange.ts';
import { isApplyPatch, parsePatch } from '../patch/apply-patch.ts';
import { checkAppliedKind, readAppliedBody } from '../patch/apply/applied-body.ts';
import { readNewest } from '../reads/get.ts';
import type { ApiResponse } from '../request/api-request.ts';
import type { JsonObject } from '../request/json-object.ts';
import { decodeObject } from '../request/body.ts';
import { badRequest, invalid } from '../status.ts';
import { applied } from './apply.ts';
import { change, type AdmissionView } from './change.ts';
import { trackManagers } from './managed-fields.ts';
import { invalidPatch, prepareAgain, prepareChanged } from './preparation.ts';
import { checkDecidedFrom, checkNames } from './update.ts';
import { checkWriteOptions } from './writer.ts';
import { checkDuplicateFields } from './strict-fields.ts';

type Scalable = Deployment | ReplicaSet;

const REPLICAS_LIMIT = 2 ** 31 - 1;

/** The selector of the counted pods; a ReplicationController has labels instead. */
function selectorIn(object: KubernetesObject): Selector | undefined {
  if (object.kind !== 'ReplicationController')
    return selectorOf((object as Scalable).spec?.selector);
  return selectorOfLabels((object as ReplicationController).spec?.selector);
}

function selectorText(object: KubernetesObject, { selector }: ScalePaths): string | undefined {
  if (selector !== undefined) return textAt(object, selector);
  const counted = selectorIn(object);
  return counted === undefined ? undefined : formatSelector(counted);
}

/** The object's Scale. */
export function scaleOf(
  { scale = USUAL_SCALE }: Pick<NamedKind, 'scale'>,
  object: KubernetesObject,
): JsonObject {
  const { name, namespace, uid, resourceVersion, creationTimestamp } = object.metadata ?? {};
  const selector = selectorText(object, scale);
  return {
    kind: 'Scale',
    apiVersion: 'autoscaling/v1',
    metadata: { name, namespace, uid, resourceVersion, creationTimestamp },
    spec: { replicas: fieldAt(object, scale.wanted) ?? 0 },
    status: {
      replicas: fieldAt(object, scale.present) ?? 0,
      ...(selector === undefined ? {} : { selector }),
    },
  };
}

/** The replicas in a Scale; a missing number is 0, as in Kubernetes. Throws 400 or 422. */
function replicasOf(exchange: Exchange, scale: JsonObject): number {
  const kind = scale['kind'] ?? 'Scale';
  if (kind !== 'Scale') throw badRequest(`a Scale is needed, not a ${JSON.stringify(kind)}`);
  const spec = scale['spec'] ?? {};
  if (!isObject(spec)) throw badRequest('spec must be an object');
  const replicas = spec['replicas'] ?? 0;
  if (!Number.isInteger(replicas) || Math.abs(Number(replicas)) > REPLICAS_LIMIT) {
    const detail = `spec.replicas must be a whole number, not ${JSON.stringify(replicas)}`;
    throw exchange.route.verb === 'patch' ? invalidPatch(exchange, detail) : badRequest(detail);
  }
  if (Number(replicas) < 0) {
    const message = `Invalid value: ${Number(replicas)}: must be greater than or equal to 0`;
    throw invalid(
      { ...namesOf(exchange), kind: 'Scale', group: 'autoscaling' },
      exchange.route.name,
      [{ reason: 'FieldValueInvalid', message, field: 'spec.replicas' }],
    );
  }
  return Number(replicas);
}

/** Answers a get of the scale. */
export const getScale = async (exchange: Exchange): Promise<ApiResponse> =>
  answer(exchange, scaleOf(exchange.definition, await readNewest(exchange)));

/** Makes a function that changes the present Scale as the request asks. */
function scaling({ request, route, definition }: Exchange): (scale: JsonObject) => JsonObject {
  if (route.verb === 'patch') {
    const apply = parsePatch(request);
    return (scale) => {
      const patched = apply(scale, undefined);
      // Ansible's k8s_scale names the workload's kind in its patch.
      return patched['kind'] === definition.names.kind ? { ...patched, kind: 'Scale' } : patched;
    };
  }
  const body = decodeObject(request.body, request.headers['content-type']);
  return () => body;
}

/** Admission webhooks and policies see and mutate the Scale, not the scaled object. */
const seenScale = (definition: Pick<NamedKind, 'scale'>): AdmissionView => ({
  operation: 'UPDATE',
  other: {
    kind: { group: 'autoscaling', version: 'v1', kind: 'Scale' },
    shown: (object) => scaleOf(definition, object),
    taken: (scale, object) => {
      const { wanted } = definition.scale ?? USUAL_SCALE;
      return withFieldAt(object, wanted, fieldAt(scale, USUAL_SCALE.wanted));
    },
  },
  again: (exchange, changed, old) => prepareAgain(exchange, changed, old, 'object'),
});

/** Answers an update or patch of the scale. */
export async function writeScale(exchange: Exchange): Promise<ApiResponse> {
  const { request, route, definition } = exchange;
  if (route.verb === 'patch' && isApplyPatch(request)) return applyScale(exchange);
  checkWriteOptions(exchange, false);
  const scaled = scaling(exchange);
  checkDuplicateFields(exchange, 'Scale');
  const { object } = await change(
    exchange,
    (old, exchange) => {
      const scale = scaled(scaleOf(definition, asRemoteUserSees(request.remoteOrigin, old)));
      checkNames(exchange, scale);
      checkDecidedFrom(exchange, scale, old);
      const replicas = replicasOf(exchange, scale);
      const { wanted } = definition.scale ?? USUAL_SCALE;
      const next = withFieldAt(old, wanted, replicas) as JsonObject;
      return trackManagers(exchange, prepareChanged(exchange, next, old, 'object'), old, 'scale');
    },
    { retries: true, seen: seenScale(definition) },
  );
  return answer(exchange, scaleOf(definition, object));
}

/** Applies a Scale: the applier then manages the number of replicas, and nothing else. */
async function applyScale(exchange: Exchange): Promise<ApiResponse> {
  const { request, definition } = exchange;
  checkWriteOptions(exchange, true);
  const scale = readAppliedBody(request);
  checkDuplicateFields(exchange, 'Scale');
  checkAppliedKind(scale, { apiVersion: 'autoscaling/v1', kind: 'Scale', schema: '' });
  checkNames(exchange, scale);
  const replicas = replicasOf(exchange, scale);
  const { object } = await change(
    exchange,
    (old, exchange) => {
      checkDecidedFrom(exchange, scale, old);
      const isSpecified = isObject(scale['spec']) && scale['spec']['replicas'] !== undefined;
      const path = (definition.scale ?? USUAL_SCALE).wanted;
      const wanted = isSpecified ? (withFieldAt({}, path, replicas) as JsonObject) : {};
      return applied(exchange, wanted, old, 'scale');
    },
    { retries: true, seen: seenScale(definition) },
  );
  return answer(exchange, scaleOf(definition, object));
}

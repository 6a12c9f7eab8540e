// POST of a new object.

import type { Pod, Service } from 'kubernetes-types/core/v1.d.ts';
import { atRevision } from '../../../consensus/index.ts';
import { isObject, SkeinError } from '../../../runtime/index.ts';
import { storeKey } from '../../objects/store/object-keys.ts';
import { isCustom, type KubernetesObject } from '../../kinds/kinds.ts';
import { generatedName, randomNameSuffix } from '../../kinds/meta/meta.ts';
import type { ObjectWrite } from '../../objects/objects.ts';
import { admitPod } from '../../objects/pod-admission/admission.ts';
import { chargeQuotas } from '../../objects/pod-admission/quota.ts';
import { inStoredVersion } from '../conversion.ts';
import { answerObject, namesOf, type Exchange } from '../exchange.ts';
import { lookUp } from '../reads/get.ts';
import type { ApiResponse } from '../request/api-request.ts';
import type { JsonObject } from '../request/json-object.ts';
import { decodeObject } from '../request/body.ts';
import {
  alreadyExists,
  badRequest,
  conflict,
  forbidden,
  generatedNameTaken,
  methodNotAllowed,
  invalid,
  notFound,
  StatusError,
} from '../status.ts';
import {
  admissionDeadline,
  runAdmission,
  needsAdmission,
  draft,
  mayNeedAdmission,
  returned,
} from './admission-step.ts';
import { at, dryRunOf } from './change.ts';
import { catchUp, commit, ATTEMPTS_LIMIT, NOTHING_ELSE, type Also } from './commit.ts';
import { namedDefinition } from './definition-writes.ts';
import { admitDevices } from './device-admission.ts';
import { trackManagers } from './managed-fields.ts';
import { prepareAgain, prepareNew, toCause } from './preparation.ts';
import { checkDuplicateFields } from './strict-fields.ts';
import { addressChanges } from './service-writes.ts';
import { namesRevision } from './update.ts';
import { checkWriteOptions } from './writer.ts';

const NAMESPACES = { group: '', plural: 'namespaces', kind: 'Namespace' } as const;

/** Sets the path's namespace in the body's metadata; throws 400 if the body names another namespace. */
function withPathNamespace(exchange: Exchange, body: JsonObject): JsonObject {
  const { route, definition } = exchange;
  const metadata = body['metadata'] ?? {};
  if (!isObject(metadata)) throw badRequest('metadata must be an object');
  if (!definition.names.namespaced) return { ...body, metadata };
  const given = metadata['namespace'] ?? '';
  if (given !== '' && given !== route.namespace) {
    throw badRequest(
      'the namespace of the provided object does not match the namespace sent on the request',
    );
  }
  return { ...body, metadata: { ...metadata, namespace: route.namespace } };
}

/**
 * The namespace must exist and stay unchanged until the object is created. Throws 404, or 403 while it is being
 * deleted.
 */
function inNamespace(exchange: Exchange, caughtUp: number | undefined): Also | undefined {
  const { route, definition } = exchange;
  if (!definition.names.namespaced) return NOTHING_ELSE;
  const namespace = lookUp(exchange, 'Namespace', '', route.namespace, caughtUp ?? 0);
  if (namespace === undefined) {
    if (caughtUp === undefined) return undefined;
    throw notFound(NAMESPACES, route.namespace);
  }
  if (namespace.metadata?.deletionTimestamp !== undefined) {
    const why =
      `unable to create new content in namespace ${route.namespace} ` +
      'because it is being terminated';
    throw forbidden(namesOf(exchange), '', why);
  }
  const key = storeKey({ kind: 'Namespace', namespace: '', name: route.namespace });
  const to = Number(namespace.metadata?.resourceVersion);
  return { compare: [atRevision(key, to)], success: [] };
}

/** Makes the new object, again for each attempt. May throw a StatusError. */
export type Make = (exchange: Exchange) => KubernetesObject;

/** The object after admission. Throws 403, or 422 when it conflicts with defaults of its namespace. */
function admitted(exchange: Exchange, object: KubernetesObject): KubernetesObject {
  const { gateway, definition } = exchange;
  admitDevices(exchange, object);
  if (definition.isEnding === true)
    throw methodNotAllowed('create not allowed while custom resource definition is terminating');
  if (definition.id !== 'Pod') return object;
  const { random, objects } = gateway;
  const pod = admitPod(object as Pod, { view: objects.view, random });
  if (!('forbidden' in pod)) return pod;
  if (pod.invalid.length === 0) throw refusedAdmission(exchange, object, pod.forbidden);
  throw invalid(namesOf(exchange), object.metadata?.name ?? '', pod.invalid.map(toCause));
}

/** The quota updates for a new object. Throws 403 when a quota is exceeded. */
function chargesOf(exchange: Exchange, object: KubernetesObject): readonly ObjectWrite[] {
  const { gateway, definition, route } = exchange;
  const { id: kind, names } = definition;
  if (!names.namespaced) return [];
  const charges = chargeQuotas(gateway.objects.view, route.namespace, [{ kind, object }]);
  if (charges instanceof SkeinError) throw refusedAdmission(exchange, object, charges.message);
  return charges;
}

const refusedAdmission = (
  exchange: Exchange,
  { metadata }: KubernetesObject,
  why: string,
): StatusError => forbidden(namesOf(exchange), metadata?.name ?? '', why);

/** Makes one attempt to create the object. Undefined if the attempt was based on outdated data. */
async function tryCreate(
  exchange: Exchange,
  make: Make,
  caughtUp: number | undefined,
): Promise<KubernetesObject | undefined> {
  const { id: kind } = exchange.definition;
  const there = inNamespace(exchange, caughtUp);
  if (there === undefined) return undefined;
  const prepared = make(exchange);
  const { object, also } =
    kind === 'Service'
      ? addressChanges(exchange, prepared as Service, undefined)
      : kind === 'CustomResourceDefinition'
        ? namedDefinition(exchange, prepared)
        : { object: prepared, also: NOTHING_ELSE };
  const charges = chargesOf(exchange, object);
  if (dryRunOf(exchange)) {
    const { namespace = '', name = '' } = object.metadata ?? {};
    const atLeast = caughtUp ?? (await catchUp(exchange));
    const taken = lookUp(exchange, kind, namespace, name, atLeast);
    if (taken !== undefined) throw alreadyExists(namesOf(exchange), name);
    return object;
  }
  const write = { type: 'create', kind, object: await inStoredVersion(exchange, object) } as const;
  const revision = await commit(exchange, [write, ...charges], {
    compare: [...there.compare, ...also.compare],
    success: [...there.success, ...also.success],
  });
  return revision === undefined ? undefined : at(object, revision);
}

/** Whether newer data could allow the request: newer roles, or a newer definition of the custom kind. */
const mayBeOutdated = ({ definition }: Exchange, error: unknown): boolean =>
  error instanceof StatusError &&
  (error.status.code === 403 ||
    (isCustom(definition.id) && [405, 422].includes(error.status.code)));

/**
 * Creates the object that `make` returns. Throws 404 or 403 for its namespace, 409 when it exists, 503, and the errors
 * of `make` and of `afterAdmission`.
 */
export async function createObject(
  exchange: Exchange,
  make: Make,
  mayRename: boolean,
  afterAdmission?: () => void,
): Promise<KubernetesObject> {
  const { gateway, route, takeTurns } = exchange;
  const { id } = exchange.definition;
  // These creations are serialised because they update or compare the same objects. Run concurrently, all but one would
  // have to retry.
  const takesTurns =
    id === 'CustomResourceDefinition' ||
    (route.namespace !== '' &&
      gateway.objects.view.list('ResourceQuota', route.namespace).length > 0);
  // Other creations must not wait for this request's webhooks.
  const ready = await makeAdmitted(exchange, make, mayRename);
  afterAdmission?.();
  const create = (): Promise<KubernetesObject> => createAtOnce(exchange, ready, mayRename);
  return takesTurns ? takeTurns(route.namespace, create) : create();
}

/** Builds the object from the user's request, built-in admission, webhooks and policies. */
async function makeAdmitted(exchange: Exchange, make: Make, mayRename: boolean): Promise<Make> {
  const whole: Make = (exchange) => admitted(exchange, make(exchange));
  if (!mayNeedAdmission(exchange)) return whole;
  const { object: first, error } = draft(exchange, make);
  const asked = {
    operation: 'CREATE',
    old: undefined,
    untilMs: admissionDeadline(exchange),
  } as const;
  if (!needsAdmission(exchange, { ...asked, object: first })) return whole;
  inNamespace(exchange, await catchUp(exchange));
  const object = admitted(exchange, first);
  const made = (await runAdmission(
    exchange,
    { ...asked, object },
    (changed) => returned(() => admitted(exchange, changed)),
    (changed) =>
      changed === object && error === undefined
        ? object
        : prepareAgain(exchange, changed, undefined, 'object'),
  ))!;
  return mayRename ? renaming(exchange, made) : () => made;
}

/** Returns the same object with a new generated name for each further attempt. */
function renaming({ gateway }: Exchange, made: KubernetesObject): Make {
  let isFirst = true;
  return () => {
    const { generateName = '' } = made.metadata ?? {};
    const name = generatedName(generateName, randomNameSuffix(gateway.random));
    const object = isFirst ? made : { ...made, metadata: { ...made.metadata, name } };
    isFirst = false;
    return object;
  };
}

async function createAtOnce(
  exchange: Exchange,
  make: Make,
  mayRename: boolean,
): Promise<KubernetesObject> {
  let caughtUp: number | undefined;
  for (let attempt = 0; attempt < ATTEMPTS_LIMIT; attempt++) {
    try {
      const created = await tryCreate(exchange, make, caughtUp);
      if (created !== undefined) return created;
    } catch (error) {
      if (caughtUp === undefined && mayBeOutdated(exchange, error)) {
        caughtUp = await catchUp(exchange);
        continue;
      }
      const isTaken = error instanceof StatusError && error.status.reason === 'AlreadyExists';
      if (!isTaken || !mayRename) throw error;
      if (attempt === ATTEMPTS_LIMIT - 1) throw generatedNameTaken(namesOf(exchange), error.status);
    }
    caughtUp = await catchUp(exchange);
  }
  throw conflict(namesOf(exchange), exchange.route.name);
}

/** Answers a create. */
export async function create(exchange: Exchange): Promise<ApiResponse> {
  const { request } = exchange;
  checkWriteOptions(exchange, false);
  const body = withPathNamespace(
    exchange,
    decodeObject(request.body, request.headers['content-type']),
  );
  await exchange.pause?.();
  checkDuplicateFields(exchange);
  await exchange.pause?.();
  const metadata = body['metadata'] as JsonObject;
  // Kubernetes checks this in its storage, so a refusal by admission comes first, and a dry run passes.
  const refuseRevision = (): void => {
    if (namesRevision(metadata) && !dryRunOf(exchange)) {
      throw badRequest('resourceVersion should not be set on objects to be created');
    }
  };
  const isGenerated = (metadata['name'] ?? '') === '';
  const make: Make = (exchange) =>
    trackManagers(exchange, prepareNew(exchange, body), undefined, '');
  const created = await createObject(exchange, make, isGenerated, refuseRevision);
  return answerObject(exchange, created, 201);
}

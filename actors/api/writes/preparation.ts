// Validates a request body by the rules of its kind, and reports errors as Kubernetes does.

import type { StatefulSet } from 'kubernetes-types/apps/v1.d.ts';
import type { Namespace, PersistentVolumeClaim, Pod } from 'kubernetes-types/core/v1.d.ts';
import type { ManagedFieldsEntry } from 'kubernetes-types/meta/v1.d.ts';
import { isObject, randomUuid } from '../../../runtime/index.ts';
import { prepareMutated } from '../../admission/changed-object.ts';
import type { FieldError } from '../../kinds/rules/field-errors.ts';
import type { PartName, StatusSubresource } from '../../kinds/kind-definition.ts';
import { idleFieldsOf } from '../../kinds/effects/idle-fields.ts';
import { isCustom } from '../../kinds/kinds.ts';
import type { KindName, KindId, KubernetesObject, ObjectTypes, Stored } from '../../kinds/kinds.ts';
import { randomNameSuffix } from '../../kinds/meta/meta.ts';
import { finalizerWarnings } from '../../kinds/rules/meta-validation.ts';
import { readServed } from '../../kinds/served-kinds.ts';
import { statusWarningsOf, warningsOf } from '../../kinds/warnings/kind-warnings.ts';
import { prepareCreateOf, prepareUpdateOf } from '../../kinds/write-preparation.ts';
import { readObject, type FieldValidation, type Prepared } from '../../kinds/object-reading.ts';
import { withDefaultClass } from '../../objects/ingress/ingress-classes.ts';
import { checkEscalation } from '../authorization/escalation.ts';
import { refuseForSigner } from '../authorization/signer-rights.ts';
import { claimWarnings } from '../../objects/federation/claim-zones.ts';
import { stayingWarnings } from '../../objects/federation/local-objects.ts';
import { claimGrowthWarnings } from '../../objects/storage/set-claim-growth.ts';
import { isPerson } from '../federation/remote-user.ts';
import { addWarnings, namesOf, type Exchange } from '../exchange.ts';
import type { JsonObject } from '../request/json-object.ts';
import { copyWarnings } from '../patch/apply/last-applied.ts';
import { fieldValidation } from '../request/parameters.ts';
import type { PriorityClass } from 'kubernetes-types/scheduling/v1.d.ts';
import { withAutoscaledReplicas } from './autoscaled-replicas.ts';
import { relatedWarnings } from './related-warnings.ts';
import { excuses } from './excused-fields.ts';
import type { AdmissionView } from './change.ts';
import type { Written } from './managed-fields.ts';
import { badRequest, forbidden, invalid, type StatusCause, type StatusError } from '../status.ts';
import { movedClassWarnings } from '../../kinds/core/previous-classes.ts';
import { droppedImageWarnings } from '../../objects/images/zone-images.ts';
import { protectionWarnings } from './protection-warnings.ts';
import { ruleWarnings } from './rule-warnings.ts';
import { checkAdministratorFields } from './administrator-fields.ts';
import { closedPortWarnings } from '../../objects/routing/firewall-defaults.ts';
import { withNamedZones } from '../../objects/federation/named-zones.ts';
import { checkRaisedNamespace } from './raised-namespaces.ts';

/** The part of an object that a write may change. */
export type Part = 'object' | 'finalize' | StatusSubresource | PartName;

/** The name under which managedFields records a write of this part of the object. */
export const writtenOf = (part: Exclude<Part, 'finalize'>): Written =>
  part === 'object' ? '' : part;

/** The error as a cause in a Status. */
export const toCause = ({ path, message, reason }: FieldError): StatusCause => ({
  reason,
  message,
  field: path,
});

/** How many characters of a patch an error message repeats. */
const QUOTED_PATCH_LENGTH = 1_024;

/** The 422 error for a patch with an invalid result, as in Kubernetes. */
export function invalidPatch({ request }: Exchange, why: string): StatusError {
  const text = Buffer.from(request.body.subarray(0, QUOTED_PATCH_LENGTH)).toString();
  const message = `Invalid value: ${JSON.stringify(text)}: ${why}`;
  const nameless = { group: '', plural: '', kind: '' };
  return invalid(nameless, '', [{ reason: 'FieldValueInvalid', message, field: 'patch' }]);
}

/** The prepared object, after collecting its warnings; throws its errors. */
function unwrapPrepared(
  exchange: Exchange,
  name: string,
  prepared: Prepared<KindId>,
): KubernetesObject {
  if (prepared.ok) {
    addWarnings(exchange, 'as-in-kubernetes', prepared.warnings);
    return prepared.object;
  }
  if (prepared.reason === 'invalid') {
    const { object, errors } = prepared;
    if (exchange.isDraft === true && object !== undefined) return object;
    const warnings = object && excuses(exchange, object, errors);
    if (warnings === undefined) throw invalid(namesOf(exchange), name, errors.map(toCause));
    addWarnings(exchange, 'invalid-restored', warnings);
    return object!;
  }
  if (exchange.route.verb === 'patch') throw invalidPatch(exchange, prepared.message);
  const { kind, version } = exchange.definition.names;
  throw badRequest(
    prepared.unknownFields === undefined
      ? prepared.message
      : `${kind} in version "${version}" cannot be handled as a ${kind}: ${prepared.message}`,
  );
}

/** Converts the body to the stored form of its kind. Throws like `prepareNew`. */
function inStoredForm(exchange: Exchange, body: JsonObject, name: string, isNew: boolean): object {
  const { definition, request } = exchange;
  if (definition.form === undefined) return body;
  const validation = fieldValidation(request.query);
  return unwrapPrepared(exchange, name, readServed(definition, body, validation, isNew));
}

/**
 * Unknown fields were checked before the conversion. The stored form may silently drop fields that it cannot express.
 */
const storedValidation = ({ definition, request }: Exchange): FieldValidation =>
  definition.form === undefined ? fieldValidation(request.query) : 'Ignore';

/** Throws 400 when the body does not match the kind's schema. */
export function checkReadable(exchange: Exchange, body: JsonObject): void {
  const { definition, route } = exchange;
  const stored = inStoredForm(exchange, body, route.name, false);
  const read = readObject(definition.stored, stored, storedValidation(exchange));
  if (!read.ok) unwrapPrepared(exchange, route.name, read);
}

/** Validates and completes a new object. Throws 400 when it cannot be parsed, and 422 when it violates a rule. */
export function prepareNew(exchange: Exchange, body: JsonObject): KubernetesObject {
  const { definition, gateway } = exchange;
  const metadata = body['metadata'];
  const given = isObject(metadata) ? (metadata['name'] ?? metadata['generateName']) : '';
  const name = typeof given === 'string' ? given : '';
  addWarnings(exchange, 'large-manifest', copyWarnings(body));
  const creation = {
    nowMs: gateway.clock.wallMs(),
    uid: randomUuid(gateway.random),
    nameSuffix: randomNameSuffix(gateway.random),
    user: exchange.user,
  };
  const object = unwrapPrepared(
    exchange,
    name,
    prepareCreateOf<KindId>(
      definition.stored,
      inStoredForm(exchange, body, name, true),
      creation,
      storedValidation(exchange),
    ),
  );
  if (exchange.isDraft === true) return object;
  checkNew(exchange, object);
  if (definition.id === 'Placement')
    return withNamedZones(object as Stored<'Placement'>, gateway.store.view);
  if (definition.id === 'Pod') return withEmptyOverhead(object as Pod, body);
  return definition.id === 'Ingress'
    ? withDefaultClass(object as ObjectTypes['Ingress'], gateway.objects.view)
    : object;
}

/**
 * Throws 403 for a second default PriorityClass. If two are created concurrently, both stay, and the lower value wins.
 */
function checkOnlyDefault(exchange: Exchange, next: KubernetesObject): void {
  if (exchange.definition.id !== 'PriorityClass') return;
  if ((next as PriorityClass).globalDefault !== true) return;
  const name = next.metadata?.name ?? '';
  const other = exchange.gateway.objects.view
    .list('PriorityClass')
    .find(({ metadata, globalDefault }) => globalDefault === true && metadata.name !== name);
  if (other === undefined) return;
  const why = `PriorityClass ${other.metadata.name} is already marked as default. Only one default can exist`;
  throw forbidden(namesOf(exchange), name, why);
}

function checkNew(exchange: Exchange, object: KubernetesObject): void {
  checkEscalation(exchange, object, undefined);
  checkAdministratorFields(exchange, object);
  checkRaisedNamespace(exchange, object);
  checkOnlyDefault(exchange, object);
  checkSigner(exchange, object, undefined, 'object');
  warn(exchange, object);
}

/**
 * Prepares an object again after admission has mutated it. The field managers stay, so fields that admission added have
 * no owner. Throws 422.
 */
export function prepareAgain(
  exchange: Exchange,
  changed: KubernetesObject,
  old: KubernetesObject | undefined,
  part: Part,
): KubernetesObject {
  if (part === 'finalize') return changed;
  const { definition, gateway, user } = exchange;
  const { name = '', managedFields } = changed.metadata ?? {};
  const way = part === 'object' ? undefined : part;
  const change = { changed, old, part: way, user, nowMs: gateway.clock.wallMs() };
  const next = unwrapPrepared(exchange, name, prepareMutated(definition, change));
  if (old === undefined) checkNew(exchange, next);
  else checkChanged(exchange, next, old, part);
  return managedFields === undefined
    ? next
    : { ...next, metadata: { ...next.metadata, managedFields } };
}

/** How an update of this part is presented to admission webhooks and policies. */
export const updateOf = (part: Part): AdmissionView => ({
  operation: 'UPDATE',
  again: (exchange, changed, old) => prepareAgain(exchange, changed, old, part),
});

/** Adds warnings about fields that are deprecated, probably a mistake, or without effect. */
function warn(exchange: Exchange, object: KubernetesObject, old?: KubernetesObject): void {
  const { definition, gateway } = exchange;
  const { id: kind } = definition;
  // If only labels or the status changed, the user has already been warned about the ineffective fields.
  const { generation } = object.metadata ?? {};
  const isSame = generation !== undefined && generation === old?.metadata?.generation;
  if (old === undefined || (!isSame && isPerson(exchange.user)))
    addWarnings(
      exchange,
      'stays-in-zone',
      stayingWarnings(gateway.objects.view, gateway.store.view, kind, object),
    );
  if (!isSame) addWarnings(exchange, 'rule-ignored', ruleWarnings(kind, object));
  if (isCustom(kind)) {
    addWarnings(
      exchange,
      'as-in-kubernetes',
      finalizerWarnings(object.metadata ?? {}, old?.metadata),
    );
    return;
  }
  const [written, before] = [object, old] as readonly ObjectTypes[KindName][];
  addWarnings(exchange, 'as-in-kubernetes', warningsOf(kind, written!, before));
  if (!isSame && isPerson(exchange.user) && exchange.route.subresource === '')
    addWarnings(
      exchange,
      'other-objects',
      relatedWarnings(gateway.objects.view, kind, object, old),
    );
  if (!isSame && isPerson(exchange.user))
    addWarnings(
      exchange,
      'protection-gap',
      protectionWarnings(gateway.objects.view, gateway.store.view, kind, object, old),
    );
  if (kind === 'Service')
    addWarnings(
      exchange,
      'port-closed',
      closedPortWarnings(gateway.objects.view, object as Stored<'Service'>),
    );
  if (kind === 'Placement' && !isSame)
    addWarnings(
      exchange,
      'image-in-one-zone',
      droppedImageWarnings(gateway.objects.view, gateway.store.view, object as Stored<'Placement'>),
    );
  if (kind === 'StatefulSet' && old !== undefined)
    addWarnings(
      exchange,
      'claim-growth',
      claimGrowthWarnings(gateway.objects.view, object as StatefulSet, old as StatefulSet),
    );
  if (!isSame)
    addWarnings(
      exchange,
      'stays-in-zone',
      claimWarnings(gateway.objects.view, gateway.store.view, object),
    );
  // Pod updates get no such warnings, because pods are rarely edited by hand.
  if (!isSame && (old === undefined || kind !== 'Pod'))
    addWarnings(exchange, 'idle-field', idleFieldsOf(kind, object));
}

/**
 * Parsing drops empty maps. But only a RuntimeClass may set an overhead, and admission must refuse even an empty
 * overhead.
 */
function withEmptyOverhead(pod: Pod, { spec }: JsonObject): Pod {
  const overhead = isObject(spec) ? spec['overhead'] : undefined;
  if (!isObject(overhead) || Object.keys(overhead).length > 0) return pod;
  return { ...pod, spec: { ...pod.spec!, overhead: {} } };
}

/** The next state of an object. Throws like `prepareNew`. */
export function prepareChanged(
  exchange: Exchange,
  body: JsonObject,
  old: KubernetesObject,
  part: Part,
): KubernetesObject {
  if (part === 'finalize') return finalized(body, old);
  const { definition, gateway, route } = exchange;
  const whole = withAutoscaledReplicas(gateway.objects.view, definition.id, body, old);
  const isPlacement = definition.id === 'Placement' && part === 'object';
  const [plain, managedFields] = withoutManagers(
    isPlacement ? withNamedZones(whole, gateway.store.view) : whole,
  );
  const prepared = prepareUpdateOf<KindId>(
    definition.stored,
    old,
    inStoredForm(exchange, plain, route.name, false),
    part === 'object' ? undefined : part,
    storedValidation(exchange),
    gateway.clock.wallMs(),
  );
  const next = unwrapPrepared(exchange, route.name, prepared);
  if (definition.id === 'PersistentVolumeClaim' && part === 'object')
    addWarnings(exchange, 'class-kept', movedClassWarnings(plain, old as PersistentVolumeClaim));
  if (exchange.isDraft !== true) checkChanged(exchange, next, old, part);
  return managedFields === undefined
    ? next
    : { ...next, metadata: { ...next.metadata, managedFields } };
}

function checkChanged(
  exchange: Exchange,
  next: KubernetesObject,
  old: KubernetesObject,
  part: Part,
): void {
  const { id } = exchange.definition;
  checkEscalation(exchange, next, old);
  checkAdministratorFields(exchange, next, old);
  checkRaisedNamespace(exchange, next, old);
  checkOnlyDefault(exchange, next);
  if (part === 'object') warn(exchange, next, old);
  if (part === 'status' && !isCustom(id)) {
    addWarnings(exchange, 'as-in-kubernetes', statusWarningsOf(id, next as ObjectTypes[KindName]));
  }
  checkSigner(exchange, next, old, part);
}

/** Throws 403 when the user may not act for the signer that the object names. */
function checkSigner(
  exchange: Exchange,
  next: KubernetesObject,
  old: KubernetesObject | undefined,
  subresource: Part,
): void {
  const { authorization, user, definition } = exchange;
  const why = refuseForSigner(authorization, user, { kind: definition.id, subresource, next, old });
  if (why !== undefined) throw forbidden(namesOf(exchange), next.metadata?.name ?? '', why);
}

/** Separates managedFields from the body: they are as large as the rest of the object, and are validated separately. */
function withoutManagers(body: JsonObject): [JsonObject, ManagedFieldsEntry[] | undefined] {
  const { metadata } = body;
  if (!isObject(metadata) || metadata['managedFields'] === undefined) return [body, undefined];
  const { managedFields, ...rest } = metadata;
  if (managedFields === null) return [{ ...body, metadata: rest }, undefined];
  if (!Array.isArray(managedFields) || !managedFields.every(isObject)) return [body, undefined];
  return [{ ...body, metadata: rest }, managedFields];
}

/** The namespace with the finalizers of the body, and no other change. */
function finalized(body: JsonObject, old: KubernetesObject): KubernetesObject {
  const spec = body['spec'] ?? {};
  const finalizers = isObject(spec) ? (spec['finalizers'] ?? []) : undefined;
  if (!Array.isArray(finalizers) || finalizers.some((name) => typeof name !== 'string')) {
    throw badRequest('spec.finalizers must be a list of strings');
  }
  const next = { ...old, spec: { ...(old as Namespace).spec, finalizers } };
  return next;
}

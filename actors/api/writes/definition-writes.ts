// Writes and CustomResourceDefinitions: a definition gets its accepted names when it is written, and a custom resource
// is written under the definition that it was validated against, or not at all.

import {
  atRevision,
  noWritesAfter,
  type Compare,
  type Transaction,
} from '../../../consensus/index.ts';
import type { CustomResourceDefinition } from 'kubernetes-types/apiextensions/v1.d.ts';
import { withAcceptedNames } from '../../kinds/custom/accepted-names.ts';
import { isCustom, type KubernetesObject } from '../../kinds/kinds.ts';
import { isConditionTrue } from '../../kinds/meta/conditions.ts';
import { timestamp } from '../../kinds/meta/meta.ts';
import { sameJson } from '../../kinds/values/canonical-json.ts';
import { admissionRevision, isConfiguring } from '../../objects/store/admission-record.ts';
import { storeKey, storePrefix } from '../../objects/store/object-keys.ts';
import { definitionsOfGroup } from '../../objects/definitions.ts';
import { namesOf, type Exchange } from '../exchange.ts';
import { forbidden } from '../status.ts';

const KIND = 'CustomResourceDefinition';

/** The maximum number of definitions, and their maximum total size. */
export const DEFINITIONS_LIMIT = 2_000;
export const DEFINITIONS_LIMIT_BYTES = 64 * 1024 * 1024;

/** Throws 403 when one more definition would exceed the limits. */
function checkDefinitionLimits(exchange: Exchange, definition: KubernetesObject): void {
  const texts = exchange.gateway.objects.view.texts(KIND);
  const bytes = texts.reduce((sum, { value }) => sum + value.length, 0);
  const isFull = texts.length >= DEFINITIONS_LIMIT || bytes >= DEFINITIONS_LIMIT_BYTES;
  if (!isFull) return;
  const why =
    `there are ${texts.length} definitions with ${Math.ceil(bytes / 2 ** 20)} MiB, and the limits are ` +
    `${DEFINITIONS_LIMIT} and ${DEFINITIONS_LIMIT_BYTES / 2 ** 20} MiB: delete unused definitions`;
  throw forbidden(namesOf(exchange), definition.metadata?.name ?? '', why);
}

/** Whether all of the definition's names are accepted, so that no other definition can take them. */
const hasNames = ({ spec, status }: CustomResourceDefinition): boolean =>
  isConditionTrue(status?.conditions, 'NamesAccepted') &&
  sameJson(spec.names, status?.acceptedNames);

/**
 * The CustomResourceDefinition with its accepted names. If it requests new names, the write is conditional on all other
 * definitions being unchanged.
 */
export function namedDefinition(
  exchange: Exchange,
  object: KubernetesObject,
): { readonly object: KubernetesObject; readonly also: Pick<Transaction, 'compare' | 'success'> } {
  const { gateway } = exchange;
  const { view } = gateway.objects;
  const definition = object as CustomResourceDefinition;
  if (definition.status?.acceptedNames === undefined) checkDefinitionLimits(exchange, object);
  const key = storePrefix(KIND);
  const unchanged: Compare = noWritesAfter(key, view.revision());
  const now = timestamp(gateway.clock.wallMs());
  return {
    object: withAcceptedNames(definition, definitionsOfGroup(view, definition.spec.group), now),
    also: { compare: hasNames(definition) ? [] : [unchanged], success: [] },
  };
}

const definitionKey = (name: string): string => storeKey({ kind: KIND, namespace: '', name });

/** Makes the write conditional on the CustomResourceDefinition being unchanged since the request was validated. */
export function underDefinition({ definition }: Exchange): readonly Compare[] {
  const { id, definedAt } = definition;
  if (!isCustom(id) || definedAt === undefined) return [];
  return [atRevision(definitionKey(id), definedAt)];
}

/** Thrown when a definition, a webhook or a policy changed meanwhile. The request is handled again. */
export class DefinitionChanged extends Error {}

/** Throws `DefinitionChanged` if the request must be handled again. */
export function checkDefinition({ definition, gateway, admittedAt }: Exchange): void {
  const { id, definedAt } = definition;
  if (!isConfiguring(id) && admissionRevision(gateway.store.view) !== admittedAt) {
    throw new DefinitionChanged('webhooks or policies have changed');
  }
  if (!isCustom(id) || definedAt === undefined) return;
  const now = gateway.store.view.get(definitionKey(id))?.modRevision;
  if (now !== definedAt) throw new DefinitionChanged(`the definition ${id} has changed`);
}

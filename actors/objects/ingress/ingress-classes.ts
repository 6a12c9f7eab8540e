// Which Ingresses this cluster serves itself, and which it leaves to other controllers.

import type { Ingress } from 'kubernetes-types/networking/v1.d.ts';
import type { ObjectView } from '../objects.ts';
import type { Stored } from '../../kinds/kinds.ts';

/** The `spec.controller` of Skein's IngressClasses. */
export const INGRESS_CONTROLLER = 'skein.dev/ingress';
/** The IngressClass that every cluster is bootstrapped with. */
export const INGRESS_CLASS = 'skein';

/** The annotation with which Ingresses named their class before `spec.ingressClassName` existed. */
const OLD_CLASS = 'kubernetes.io/ingress.class';
const DEFAULT_MARK = 'ingressclass.kubernetes.io/is-default-class';

/**
 * The class of an Ingress, if Skein serves it. An Ingress that names no class has the default class, or else the class
 * `skein` while that exists.
 */
export function servedClassOf(
  { metadata, spec }: Stored<'Ingress'>,
  view: Pick<ObjectView, 'get' | 'list'>,
): Stored<'IngressClass'> | undefined {
  const name = spec?.ingressClassName ?? metadata.annotations?.[OLD_CLASS];
  const found =
    name === undefined
      ? (markedClass(view) ?? view.get('IngressClass', '', INGRESS_CLASS))
      : view.get('IngressClass', '', name);
  return found?.spec?.controller === INGRESS_CONTROLLER ? found : undefined;
}

/** The class that an Ingress names, if there is no such IngressClass. */
export function missingClassOf(
  { metadata, spec }: Stored<'Ingress'>,
  view: Pick<ObjectView, 'get'>,
): string | undefined {
  const name = spec?.ingressClassName ?? metadata.annotations?.[OLD_CLASS];
  return name !== undefined && view.get('IngressClass', '', name) === undefined ? name : undefined;
}

/**
 * Sets the default class on a new Ingress that names none, because other controllers serve only Ingresses that name
 * their class.
 */
export function withDefaultClass(ingress: Ingress, view: Pick<ObjectView, 'list'>): Ingress {
  const { metadata, spec } = ingress;
  if ((spec?.ingressClassName ?? metadata?.annotations?.[OLD_CLASS]) !== undefined) return ingress;
  const name = markedClass(view)?.metadata.name;
  return name === undefined ? ingress : { ...ingress, spec: { ...spec, ingressClassName: name } };
}

/**
 * The default IngressClass. If several are marked as default, the newest wins, as in Kubernetes; ties go to the first
 * by name.
 */
const markedClass = (view: Pick<ObjectView, 'list'>): Stored<'IngressClass'> | undefined =>
  view
    .list('IngressClass')
    .filter(({ metadata }) => metadata.annotations?.[DEFAULT_MARK] === 'true')
    .sort((a, b) => createdAt(b).localeCompare(createdAt(a)))[0];

const createdAt = ({ metadata }: Stored<'IngressClass'>): string =>
  metadata.creationTimestamp ?? '';

// Reports missing dependencies: objects that a mirrored namespace needs but that each zone must provide itself.

import type { PersistentVolumeClaim, PodTemplateSpec } from 'kubernetes-types/core/v1.d.ts';
import type { RoleBinding } from 'kubernetes-types/rbac/v1.d.ts';
import { prefixEnd } from '../../../../consensus/index.ts';
import type { Operation, Store, StoreView } from '../../../../consensus/index.ts';
import type { KindId, KubernetesObject, Stored } from '../../../kinds/kinds.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import {
  charterOf,
  charterRecord,
  ownZone,
  spreadOf,
} from '../../../objects/federation/charter.ts';
import { GATEWAY_KINDS, type Gateway } from '../../../objects/ingress/gateway/gateway-kinds.ts';
import { NO_PLAN, type Controller, type Plan } from '../../duties/controller.ts';
import { named, needsKey } from './mirror-conflict.ts';

export const MISSING_DEPENDENCIES_DUTY = 'zone-needs';

const { Gateway: GATEWAY, GatewayClass: GATEWAY_CLASS } = GATEWAY_KINDS;
const NEEDING = [
  'Deployment',
  'DaemonSet',
  'PersistentVolumeClaim',
  'RoleBinding',
  'Ingress',
  GATEWAY,
] as const;
const NEEDED = [
  'PriorityClass',
  'RuntimeClass',
  'StorageClass',
  'ClusterRole',
  'IngressClass',
  GATEWAY_CLASS,
] as const;
type Need = readonly [kind: (typeof NEEDED)[number], name: string | undefined];

function needsOf(kind: KindId, object: KubernetesObject): readonly Need[] {
  if (kind === 'Ingress')
    return [['IngressClass', (object as Stored<'Ingress'>).spec?.ingressClassName]];
  if (kind === GATEWAY) return [[GATEWAY_CLASS, (object as Gateway).spec.gatewayClassName]];
  if (kind === 'PersistentVolumeClaim') {
    return [['StorageClass', (object as PersistentVolumeClaim).spec?.storageClassName]];
  }
  if (kind === 'RoleBinding') {
    const { roleRef } = object as RoleBinding;
    return roleRef.kind === 'ClusterRole' ? [['ClusterRole', roleRef.name]] : [];
  }
  const { spec } = object as { readonly spec?: { readonly template?: PodTemplateSpec } };
  const { priorityClassName, runtimeClassName } = spec?.template?.spec ?? {};
  return [
    ['PriorityClass', priorityClassName],
    ['RuntimeClass', runtimeClassName],
  ];
}

/** The dependencies that a namespace lacks in this zone, such as `PriorityClass gold`. */
export function missingIn(view: ObjectView, namespace: string): readonly string[] {
  const needs = NEEDING.flatMap((kind) =>
    (view.list(kind, namespace) as readonly KubernetesObject[]).flatMap((object) =>
      needsOf(kind, object),
    ),
  );
  const missing = needs.flatMap(([kind, name = '']) =>
    name === '' || view.get(kind, '', name) !== undefined ? [] : [`${kind} ${name}`],
  );
  return [...new Set(missing)];
}

function reconcile(view: ObjectView, records: Pick<StoreView, 'get'>, namespace: string): Plan {
  const key = needsKey(ownZone(records) ?? '', namespace);
  const known = records.get(key)?.value;
  const isMirror = spreadOf(records, namespace)?.isHome === false;
  const missing = isMirror ? named(missingIn(view, namespace)) : undefined;
  const value = missing && JSON.stringify(missing);
  if (value === known) return NO_PLAN;
  const write: Operation =
    value === undefined ? { type: 'delete', key } : { type: 'put', key, value };
  return { writes: [], also: { compare: [], success: [write] } };
}

export const missingDependenciesController = (store: Pick<Store, 'view' | 'watch'>): Controller => {
  const allKeys = (): readonly string[] => {
    const own = needsKey(ownZone(store.view) ?? '', '');
    const known = store.view.range(own, prefixEnd(own)).kvs.map(({ key }) => key.slice(own.length));
    return [...new Set([...known, ...Object.keys(charterOf(store.view)?.namespaces ?? {})])];
  };
  return {
    name: MISSING_DEPENDENCIES_DUTY,
    writes: {},
    kinds: [...NEEDING, ...NEEDED],
    keysOf: ({ key, object, previous }) => {
      if (key.namespace === '') return object && previous ? [] : allKeys();
      // A status update adds no dependency.
      const { generation } = object?.metadata ?? {};
      const isOfStatus = generation !== undefined && generation === previous?.metadata.generation;
      return isOfStatus ? [] : [key.namespace];
    },
    watchRecords: (_view, concerned) => {
      const all = (): void => concerned(allKeys());
      return charterRecord.watch(store, all);
    },
    allKeys,
    reconcile: (view, namespace) => reconcile(view, store.view, namespace),
  };
};

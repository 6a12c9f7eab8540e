// An index of role bindings by user, updated from the store, so that a request reads only the bindings of its user.

import type { PolicyRule, RoleRef, Subject } from 'kubernetes-types/rbac/v1.d.ts';
import type { KindId, KubernetesObject } from '../../kinds/kinds.ts';
import type { ObjectView } from '../../objects/objects.ts';
import type { User } from '../request/api-request.ts';

/** A role of a user, with the binding that grants it. */
export interface HeldRole {
  readonly rules: readonly PolicyRule[];
  /** An explanation such as `RoleBinding "edit-bob/web" of ClusterRole "edit" to User "bob"`. */
  readonly because: () => string;
}

export interface RbacIndex {
  /** The user's roles in this namespace; with '' only the cluster-wide ones. */
  readonly rolesOf: (user: User, namespace: string) => Iterable<HeldRole>;
  /** Undefined for a role that does not exist. */
  readonly rulesOf: (ref: RoleRef, namespace: string) => readonly PolicyRule[] | undefined;
}

const ACCOUNT = 'system:serviceaccount:';

const subjectKey = (kind: string, name: string): string => `${kind} ${name}`;

/**
 * The index key for a binding's subject; undefined for an invalid subject. A ServiceAccount without a namespace belongs
 * to the binding's namespace.
 */
function keyOfSubject({ kind, name, namespace }: Subject, home: string): string | undefined {
  if (kind !== 'ServiceAccount') return subjectKey(kind, name);
  const scope = (namespace ?? '') === '' ? home : namespace!;
  return scope === '' ? undefined : subjectKey('User', `${ACCOUNT}${scope}:${name}`);
}

const keysOfUser = ({ name, groups }: User): readonly string[] => [
  subjectKey('User', name),
  ...groups.map((group) => subjectKey('Group', group)),
];

interface Binding {
  readonly kind: KindId;
  readonly name: string;
  /** Empty for a cluster-wide binding. */
  readonly namespace: string;
  readonly roleRef: RoleRef;
  readonly subjects: readonly Subject[];
}

const roleKey = (kind: string, namespace: string, name: string): string =>
  `${kind}/${namespace}/${name}`;

const placeKey = (namespace: string, name: string): string => `${namespace}/${name}`;

function because({ kind, name, namespace, roleRef }: Binding, subject: Subject): string {
  const binding = namespace === '' ? name : `${name}/${namespace}`;
  const account = subject.kind === 'ServiceAccount' ? `/${subject.namespace ?? namespace}` : '';
  return (
    `${kind} ${JSON.stringify(binding)} of ${roleRef.kind} ${JSON.stringify(roleRef.name)} ` +
    `to ${subject.kind} ${JSON.stringify(`${subject.name}${account}`)}`
  );
}

/** Has one entry for each binding and subject in the view, and exists as long as the view. */
export function createRbacIndex(view: Pick<ObjectView, 'get' | 'list' | 'watch'>): RbacIndex {
  /** The bindings, indexed by namespace and subject, then by the binding's name. */
  const held = new Map<string, Map<string, { binding: Binding; subject: Subject }>>();

  const entriesOf = (binding: Binding): readonly (readonly [string, Subject])[] =>
    binding.subjects.flatMap((subject) => {
      const key = keyOfSubject(subject, binding.namespace);
      return key === undefined ? [] : [[placeKey(binding.namespace, key), subject] as const];
    });

  const forget = (binding: Binding): void => {
    for (const [key] of entriesOf(binding)) {
      const bindings = held.get(key);
      bindings?.delete(binding.name);
      if (bindings?.size === 0) held.delete(key);
    }
  };

  const learn = (binding: Binding): void => {
    for (const [key, subject] of entriesOf(binding)) {
      const bindings = held.get(key) ?? new Map<string, { binding: Binding; subject: Subject }>();
      held.set(key, bindings);
      bindings.set(binding.name, { binding, subject });
    }
  };

  for (const kind of ['RoleBinding', 'ClusterRoleBinding'] as const) {
    for (const object of view.list(kind)) learn(bindingOf(kind, object));
  }
  view.watch(['RoleBinding', 'ClusterRoleBinding'], ({ kind, object, previous }) => {
    if (previous !== undefined) forget(bindingOf(kind, previous));
    if (object !== undefined) learn(bindingOf(kind, object));
  });

  /** A cache of the rules of used roles, valid until the role changes; at most one entry for each role. */
  const known = new Map<string, readonly PolicyRule[]>();
  view.watch(['Role', 'ClusterRole'], ({ kind, key }) => {
    known.delete(roleKey(kind, key.namespace, key.name));
  });

  const rulesOf: RbacIndex['rulesOf'] = ({ kind, name }, namespace) => {
    const scope = kind === 'ClusterRole' ? '' : namespace;
    const key = roleKey(kind, scope, name);
    const found = known.get(key) ?? rules(view.get(kind as 'ClusterRole' | 'Role', scope, name));
    if (found !== undefined) known.set(key, found);
    return found;
  };

  return {
    rolesOf: function* (user, namespace) {
      const scopes = namespace === '' ? [''] : ['', namespace];
      for (const scope of scopes) {
        for (const key of keysOfUser(user)) {
          for (const { binding, subject } of held.get(placeKey(scope, key))?.values() ?? []) {
            const found = rulesOf(binding.roleRef, binding.namespace);
            if (found !== undefined)
              yield { rules: found, because: () => because(binding, subject) };
          }
        }
      }
    },
    rulesOf,
  };
}

const rules = (
  role: { readonly rules?: readonly PolicyRule[] } | undefined,
): readonly PolicyRule[] | undefined => (role === undefined ? undefined : (role.rules ?? []));

function bindingOf(kind: KindId, object: KubernetesObject): Binding {
  const { metadata, roleRef, subjects } = object as KubernetesObject & {
    readonly roleRef: RoleRef;
    readonly subjects?: readonly Subject[];
  };
  const { name = '', namespace = '' } = metadata ?? {};
  return { kind, name, namespace, roleRef, subjects: subjects ?? [] };
}

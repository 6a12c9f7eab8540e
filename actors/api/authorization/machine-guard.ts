// Keeps roles from reaching the machines: in a namespace that controls them, a role alone allows no write.

import type { ObjectView } from '../../objects/objects.ts';
import type { User } from '../request/api-request.ts';
import type { RbacIndex } from './rbac-index.ts';
import { baselineViolations, enforcedLevel } from '../../admission/machine-access/default-level.ts';
import {
  administratorNamespaces,
  isListedWriter,
  namespaceOfAccount,
  trustCommand,
} from '../../admission/machine-access/trusted-writers.ts';
import { remoteAdministratorsOf } from '../users/invited-roles.ts';
import type { Stored } from '../../kinds/kinds.ts';
import { isPodTerminal } from '../../kinds/pod/pod-status.ts';

export interface MachineGuard {
  /** Whether the user is a pod of a namespace that controls the machines, and so gains nothing by a write. */
  readonly isTrustedPod: (user: User) => boolean;
  /** Why a user who is no cluster administrator may not write in the namespace; undefined if their roles decide. */
  readonly refuseWriter: (user: User, namespace: string) => string | undefined;
}

type View = Pick<ObjectView, 'get' | 'list' | 'watch'>;

/** Anybody who was given a ServiceAccount's token can act as it. Another zone has checked the tokens of its own pods. */
const isPod = ({ name, extra }: User): boolean =>
  name.startsWith('zone:') || extra?.['authentication.kubernetes.io/pod-uid'] !== undefined;

const verdicts = new WeakMap<Stored<'Pod'>, boolean>();

const controlsMachine = (pod: Stored<'Pod'>): boolean =>
  verdicts.getOrInsertComputed(
    pod,
    () => !isPodTerminal(pod) && baselineViolations(pod).length > 0,
  );

/** A stricter level stops no pod. The namespace's own pods keep their roles meanwhile. */
function whyLeftOver(view: View, namespace: string, user: User): string | undefined {
  if (isPod(user) && namespaceOfAccount(user.name) === namespace) return undefined;
  const pod = view.list('Pod', namespace).find(controlsMachine);
  return pod && `its pod ${pod.metadata.name} still controls its machine`;
}

export function createMachineGuard(view: View, rulesOf: RbacIndex['rulesOf']): MachineGuard {
  let withAdministrators: ReadonlySet<string> | undefined;
  view.watch(['ClusterRole', 'ClusterRoleBinding'], () => (withAdministrators = undefined));

  function whyGuarded(name: string): string | undefined {
    if (enforcedLevel(view.get('Namespace', '', name)) === 'privileged')
      return 'its pods may control their machines';
    withAdministrators ??= administratorNamespaces({
      bindings: view.list('ClusterRoleBinding'),
      rulesOf,
    });
    return withAdministrators.has(name)
      ? 'one of its ServiceAccounts is a cluster administrator'
      : undefined;
  }

  function isTrustedPod(user: User): boolean {
    const home = namespaceOfAccount(user.name);
    return home !== undefined && isPod(user) && whyGuarded(home) !== undefined;
  }

  return {
    isTrustedPod,
    refuseWriter: (user, name) => {
      const namespace = view.get('Namespace', '', name);
      const why = namespace && (whyGuarded(name) ?? whyLeftOver(view, name, user));
      if (why === undefined || isListedWriter(namespace, user) || isTrustedPod(user))
        return undefined;
      if (remoteAdministratorsOf(user) !== undefined) return undefined;
      return `write access to namespace ${name} is access to the whole cluster, because ${why}. A cluster administrator can give it: ${trustCommand(namespace!, [user.name])}`;
    },
  };
}

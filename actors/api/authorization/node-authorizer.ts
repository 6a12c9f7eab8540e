// The node authorizer: a node may access its own Node, its own pods, and the objects that these refer to.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { LEASES_NAMESPACE } from '../../kinds/coordination/lease.ts';
import { claimNamesFor } from '../../kinds/pod/device-claims.ts';
import type { ObjectView } from '../../objects/objects.ts';
import type { User } from '../request/api-request.ts';
import type { Attributes, Decision, ResourceAttributes } from './attributes.ts';

const NODES_GROUP = 'system:nodes';
const NODE_USER = 'system:node:';

/** The node's name if the user is a node; undefined for other users. */
export const nodeOf = ({ name, groups }: User): string | undefined =>
  name.startsWith(NODE_USER) && name.length > NODE_USER.length && groups.includes(NODES_GROUP)
    ? name.slice(NODE_USER.length)
    : undefined;

const READS: readonly string[] = ['get', 'list', 'watch'];
const CHANGES: readonly string[] = ['update', 'patch'];

const allowed: Decision = { allowed: true, reason: '' };
const refused = (reason: string): Decision => ({ allowed: false, reason });

/** Undefined for requests that the other authorizers decide. */
export function authorizeNode(
  view: Pick<ObjectView, 'get' | 'podsOnNode'>,
  node: string,
  asked: Attributes,
): Decision | undefined {
  if (asked.type === 'path') return undefined;
  const { group, resource, subresource, verb } = asked;
  const whole = subresource === '' ? resource : `${resource}/${subresource}`;
  switch (`${group}/${whole}`) {
    case '/nodes':
      return own(verb === 'get' && asked.name === node, 'a node may read its own Node only');
    case '/nodes/status':
      return own(
        [...CHANGES, 'get'].includes(verb) && asked.name === node,
        'a node may change the status of its own Node only',
      );
    case '/pods':
      return onPods(view, node, asked);
    case '/pods/status':
      return ownPod(view, node, asked, [...CHANGES, 'get']);
    case '/pods/log':
      return ownPod(view, node, asked, ['get']);
    case '/pods/eviction':
      return ownPod(view, node, asked, ['create']);
    case 'coordination.k8s.io/leases':
      return own(
        asked.namespace === LEASES_NAMESPACE &&
          asked.name === node &&
          [...CHANGES, 'get', 'delete'].includes(verb),
        `a node may access only its own lease in ${LEASES_NAMESPACE}`,
      );
    case '/events':
    case 'events.k8s.io/events':
      return own(['create', ...CHANGES].includes(verb), 'a node may write events only');
    case '/services':
    case 'discovery.k8s.io/endpointslices':
    case 'node.k8s.io/runtimeclasses':
      return own(READS.includes(verb), `a node may only read ${resource}`);
    case '/secrets':
    case '/configmaps':
    case '/serviceaccounts':
    case '/persistentvolumeclaims':
    case 'resource.k8s.io/resourceclaims':
      return own(
        verb === 'get' && isReferred(view.podsOnNode(node), asked),
        `no pod of the node refers to it`,
      );
    case '/persistentvolumes':
      return own(
        verb === 'get' && isClaimed(view, node, asked.name),
        'no pod of the node has a claim that is bound to it',
      );
    case 'skein.dev/leaves':
      // The request removes the peer that receives it, and no other peer.
      return own(verb === 'create', 'a node may remove only itself from the zone');
    case 'skein.dev/imagehandovers':
      // The handler refuses a node's request about another node.
      return own(verb === 'create', 'a node may only hand over its own images');
    case 'skein.dev/probes':
      // For a node's user, the receiving peer probes only that node.
      return own(verb === 'create', 'a node may request probes only of itself');
    default:
      return undefined;
  }
}

const own = (isSo: boolean, otherwise: string): Decision => (isSo ? allowed : refused(otherwise));

function onPods(view: Pick<ObjectView, 'get'>, node: string, asked: ResourceAttributes): Decision {
  const { verb, name, fieldSelector = '' } = asked;
  if (name === '' && (verb === 'list' || verb === 'watch')) {
    const selects = fieldSelector.split(',').includes(`spec.nodeName=${node}`);
    return own(
      selects,
      `a node may list and watch its own pods only: select spec.nodeName=${node}`,
    );
  }
  return ownPod(view, node, asked, ['get', 'delete']);
}

function ownPod(
  view: Pick<ObjectView, 'get'>,
  node: string,
  { verb, namespace, name }: ResourceAttributes,
  verbs: readonly string[],
): Decision {
  const isOwn = view.get('Pod', namespace, name)?.spec?.nodeName === node;
  return own(isOwn && verbs.includes(verb), 'a node may do this only to pods that are bound to it');
}

/** Whether a pod refers to this object in its spec. */
function isReferred(
  pods: readonly Pod[],
  { namespace, name, resource }: Pick<ResourceAttributes, 'namespace' | 'name' | 'resource'>,
): boolean {
  return pods.some(
    (pod) => pod.metadata?.namespace === namespace && namesIn(pod, resource).has(name),
  );
}

/** Whether a claim of one of the node's pods is bound to this volume. */
function isClaimed(
  view: Pick<ObjectView, 'get' | 'podsOnNode'>,
  node: string,
  name: string,
): boolean {
  const { namespace = '', name: claim = '' } =
    view.get('PersistentVolume', '', name)?.spec?.claimRef ?? {};
  const resource = { namespace, name: claim, resource: 'persistentvolumeclaims' };
  return claim !== '' && isReferred(view.podsOnNode(node), resource);
}

function namesIn(pod: Pod, resource: string): ReadonlySet<string | undefined> {
  const { metadata, spec } = pod;
  if (resource === 'serviceaccounts') return new Set([spec?.serviceAccountName]);
  if (resource === 'resourceclaims') return new Set(claimNamesFor(pod));
  if (resource === 'persistentvolumeclaims') {
    const claimed = (spec?.volumes ?? []).map(({ name, persistentVolumeClaim, ephemeral }) =>
      ephemeral === undefined ? persistentVolumeClaim?.claimName : `${metadata?.name}-${name}`,
    );
    return new Set(claimed);
  }
  const isSecret = resource === 'secrets';
  const containers = [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])];
  const volumes = spec?.volumes ?? [];
  const projected = volumes.flatMap((volume) => volume.projected?.sources ?? []);
  return new Set([
    ...(isSecret ? (spec?.imagePullSecrets ?? []).map(({ name }) => name) : []),
    ...volumes.map(({ secret, configMap }) => (isSecret ? secret?.secretName : configMap?.name)),
    ...projected.map(({ secret, configMap }) => (isSecret ? secret?.name : configMap?.name)),
    ...containers.flatMap(({ env, envFrom }) => [
      ...(env ?? []).map(({ valueFrom }) =>
        isSecret ? valueFrom?.secretKeyRef?.name : valueFrom?.configMapKeyRef?.name,
      ),
      ...(envFrom ?? []).map(({ secretRef, configMapRef }) =>
        isSecret ? secretRef?.name : configMapRef?.name,
      ),
    ]),
  ]);
}

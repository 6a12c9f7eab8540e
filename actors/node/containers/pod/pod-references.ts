// Lists the ConfigMaps, Secrets and other objects that a pod needs to start, to know when to try again. Pure.

import { createHash } from 'node:crypto';
import type { Container } from 'kubernetes-types/core/v1.d.ts';
import { projectedSources } from '../../../kinds/certificates/certificate-kinds.ts';
import type { PodCertificateProjection } from '../../../kinds/certificates/certificate-kinds.ts';
import type { KindId, ObjectKey, Stored } from '../../../kinds/kinds.ts';
import { canonicalJson } from '../../../kinds/values/canonical-json.ts';
import { claimNamesOf } from '../../../objects/storage/volume-claims.ts';
import { containersOf } from './pod-state.ts';

/** A reference such as `ConfigMap/NAME`; all are in the pod's namespace. */
const reference = (kind: KindId, name: string | undefined): string => `${kind}/${name ?? ''}`;

/** Pods also select bundles by label, so a change to any bundle may matter. */
const ANY_BUNDLE = reference('ClusterTrustBundle', '');

/** Whether the object with this key is among the pod's references, as listed by `referencesOf`. */
export function refersTo(
  pod: Stored<'Pod'>,
  { kind, namespace, name }: ObjectKey,
  referencesOf: (pod: Stored<'Pod'>) => ReadonlySet<string>,
): boolean {
  if (kind === 'ClusterTrustBundle') return referencesOf(pod).has(ANY_BUNDLE);
  return pod.metadata.namespace === namespace && referencesOf(pod).has(reference(kind, name));
}

/** The name of the PodCertificateRequest for this projection source. Identical sources share one request. */
export function certificateRequestName(
  { metadata }: Stored<'Pod'>,
  source: PodCertificateProjection,
): string {
  const hash = createHash('sha256')
    .update(canonicalJson([metadata.uid, source]))
    .digest('hex');
  const [label = ''] = metadata.name.split('.', 1);
  return `${label.slice(0, 200)}-${hash.slice(0, 16)}`;
}

/** The objects whose data the pod's volumes contain as files. */
export function fileReferences(pod: Stored<'Pod'>): ReadonlySet<string> {
  const found = new Set<string>();
  for (const { configMap, secret } of pod.spec?.volumes ?? []) {
    if (configMap !== undefined) found.add(reference('ConfigMap', configMap.name));
    if (secret !== undefined) found.add(reference('Secret', secret.secretName));
  }
  for (const source of projectedSources(pod.spec?.volumes)) {
    const { configMap, secret, serviceAccountToken, clusterTrustBundle, podCertificate } = source;
    if (configMap !== undefined) found.add(reference('ConfigMap', configMap.name));
    if (secret !== undefined) found.add(reference('Secret', secret.name));
    if (clusterTrustBundle !== undefined) found.add(ANY_BUNDLE);
    if (podCertificate !== undefined) {
      found.add(reference('PodCertificateRequest', certificateRequestName(pod, podCertificate)));
    }
    if (serviceAccountToken !== undefined || podCertificate !== undefined) {
      found.add(reference('ServiceAccount', pod.spec?.serviceAccountName ?? 'default'));
    }
  }
  return found;
}

/** All objects that the pod's start may wait for: sources of files and environment variables, and claims. */
export function startReferences(pod: Stored<'Pod'>): ReadonlySet<string> {
  return new Set([
    ...fileReferences(pod),
    ...claimNamesOf(pod).map((name) => reference('PersistentVolumeClaim', name)),
    ...containersOf(pod).flatMap(({ spec }) => variableReferences(spec)),
  ]);
}

function variableReferences({ env = [], envFrom = [] }: Container): readonly string[] {
  const configMaps = [
    ...env.map(({ valueFrom }) => valueFrom?.configMapKeyRef),
    ...envFrom.map(({ configMapRef }) => configMapRef),
  ];
  const secrets = [
    ...env.map(({ valueFrom }) => valueFrom?.secretKeyRef),
    ...envFrom.map(({ secretRef }) => secretRef),
  ];
  return [
    ...configMaps.flatMap((ref) => (ref === undefined ? [] : [reference('ConfigMap', ref.name)])),
    ...secrets.flatMap((ref) => (ref === undefined ? [] : [reference('Secret', ref.name)])),
  ];
}

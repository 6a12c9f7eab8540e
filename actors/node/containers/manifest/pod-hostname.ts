// A pod's hostname and domain name. Pure.

import { failed, ok, SkeinError, type Result } from '../../../../runtime/index.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { HOSTNAME_LIMIT, hostnameOverrideOf } from '../../../kinds/pod/hostname-override.ts';

/** As in Kubernetes: spec.hostnameOverride, or spec.hostname, or else the pod's name, cut to a valid length. */
export function hostnameOf({ spec, metadata }: Stored<'Pod'>): string {
  const override = hostnameOverrideOf(spec);
  if (override !== undefined) return override;
  const name = spec?.hostname ?? metadata.name;
  return name.slice(0, 63).replace(/[-.]+$/, '');
}

/** The full name of a pod with a subdomain, such as `web-0.web.shop.svc.cluster.local`. */
export function domainNameOf(pod: Stored<'Pod'>, clusterDomain: string): string | undefined {
  const { subdomain = '' } = pod.spec ?? {};
  if (subdomain === '' || hostnameOverrideOf(pod.spec) !== undefined) return undefined;
  return `${hostnameOf(pod)}.${subdomain}.${pod.metadata.namespace}.svc.${clusterDomain}`;
}

/** The hostname inside the containers; '' for the machine's own. Errors: invalid, for a name that is too long. */
export function kernelHostname(pod: Stored<'Pod'>, clusterDomain: string): Result<string> {
  if (pod.spec?.hostNetwork === true) return ok('');
  const full = domainNameOf(pod, clusterDomain);
  if (pod.spec?.setHostnameAsFQDN !== true || full === undefined) return ok(hostnameOf(pod));
  if (full.length <= HOSTNAME_LIMIT) return ok(full);
  const why = `setHostnameAsFQDN: ${full} has ${full.length} characters, but the limit for a hostname is ${HOSTNAME_LIMIT}: shorten the hostname or the subdomain`;
  return failed(new SkeinError('invalid', why));
}

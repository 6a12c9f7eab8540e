// The contents of a pod's /etc/hosts. Pure.

import { isValidAlias } from '../../../kinds/core/service-annotations.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import { withoutLeadingZeros } from '../../../values/ip-addresses.ts';
import type { PodNode } from './container-plan.ts';
import { domainNameOf, hostnameOf } from './pod-hostname.ts';
import { isComposePod } from '../../../kinds/pod/compose-pod.ts';

/**
 * Programs recognise by the first line that the file does not come from the image, so the text must be that of
 * Kubernetes.
 */
const OWN = `# Kubernetes-managed hosts file.
# Changes last until the container starts again.
127.0.0.1\tlocalhost
::1\tlocalhost ip6-localhost ip6-loopback
fe00::0\tip6-localnet
fe00::0\tip6-mcastprefix
fe00::1\tip6-allnodes
fe00::2\tip6-allrouters
`;

const HOST_NETWORK = '# Kubernetes-managed hosts file (host network).\n';

/** Further names that resolve to the pod's own address, separated by commas. The first may be its full host name. */
const OWN_NAMES = 'skein.dev/own-names';

/** `nodeHosts` is the machine's own file, for a pod in the machine's network. */
export function hostsFile(
  pod: Stored<'Pod'>,
  addresses: readonly string[],
  node: PodNode,
  nodeHosts: string | undefined,
): string {
  const further = pod.metadata.annotations?.[OWN_NAMES]?.split(',').filter(isValidAlias) ?? [];
  const hostname = hostnameOf(pod);
  // `hostname -f` prints the first name.
  const full =
    domainNameOf(pod, node.clusterDomain) ??
    (further[0]?.startsWith(`${hostname}.`) === true ? further[0] : undefined);
  // Under Docker, the entries of `extra_hosts` come first.
  const given = isComposePod(pod)
    ? (pod.spec?.hostAliases ?? []).flatMap(({ hostnames }) => hostnames)
    : [];
  const names = [...new Set([full, hostname, ...further])].filter(
    (name) => name !== undefined && !given.includes(name),
  );
  const lines = (names.length === 0 ? [] : addresses).map(
    (address) => `${address}\t${names.join('\t')}\n`,
  );
  const own = nodeHosts === undefined ? `${OWN}${lines.join('')}` : `${HOST_NETWORK}${nodeHosts}`;
  const aliases = (pod.spec?.hostAliases ?? []).map(
    ({ ip, hostnames = [] }) => `${withoutLeadingZeros(ip ?? '')}\t${hostnames.join('\t')}\n`,
  );
  return aliases.length === 0 ? own : `${own}\n# Entries of hostAliases.\n${aliases.join('')}`;
}

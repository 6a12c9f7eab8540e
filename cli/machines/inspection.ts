// Finds out over SSH what a machine is and which peer it has.

import { FOUNDER_MARK, PROGRAM } from './service/service-program.ts';
import { UNIT_FILE } from './service/systemd.ts';
import { refused } from '../shell/failure.ts';
import { PORT_CHECK_UNIT } from './port-probes.ts';
import type { Remote } from './ssh.ts';
import type { PeerStatus } from '../../actors/index.ts';

/** For the executable, and the packages that it installs. */
const FREE_KIB_LIMIT = 1 << 20;

const ARCHITECTURES: ReadonlyMap<string, string> = new Map([
  ['x86_64', 'x64'],
  ['aarch64', 'arm64'],
]);

/** Runs `skein` with the kubeconfig of the machine's own peer, whatever root has signed in to. */
export const OWN_SKEIN = `SKEIN_KUBECONFIG=$(sed -n 's/^ExecStart=.*--data=\\([^ ]*\\).*/\\1/p' ${UNIT_FILE} | grep . || echo /var/lib/skein)/kubeconfig skein`;

const INSPECT = [
  'echo "system=$(uname -s)"',
  'echo "processor=$(uname -m)"',
  'echo "hostname=$(uname -n)"',
  'test ! -d /run/systemd/system || echo systemd=yes',
  '! getconf GNU_LIBC_VERSION > /dev/null 2>&1 || echo glibc=yes',
  `echo "free=$(df -Pk /usr/local/bin | tail -n 1 | tr -s ' ' | cut -d ' ' -f 4)"`,
  `test ! -f ${PROGRAM} || echo "digest=sha256:$(sha256sum < ${PROGRAM} | cut -c 1-64)"`,
  `test ! -f ${FOUNDER_MARK} || echo "founding=$(cat ${FOUNDER_MARK})"`,
  `! systemctl -q is-active ${PORT_CHECK_UNIT} 2> /dev/null || echo checking=yes`,
  'echo "addresses=$(hostname -I 2> /dev/null)"',
  `echo "routed=$(ip -4 route get 203.0.113.1 2> /dev/null | sed -n 's/.* src \\([^ ]*\\).*/\\1/p')"`,
  `echo "listening=$(cat /proc/net/tcp /proc/net/tcp6 2> /dev/null | sed -n 's/^ *[0-9]*: [^ ]*:\\([^ ]*\\) [^ ]* 0A .*/\\1/p' | tr '\\n' ' ')"`,
  `test ! -f ${UNIT_FILE} || { echo service=yes; grep ^ExecStart= ${UNIT_FILE} || true; echo "status=$(${OWN_SKEIN} status -o json 2> /dev/null | tr -d '\\n')"; }`,
].join('; ');

/** What `skein status` prints. */
type OwnStatus = PeerStatus['status'] & {
  readonly operations?: readonly { readonly title: string }[];
};

export interface Inspected {
  readonly remote: Remote;
  readonly hostname: string;
  readonly architecture: string;
  /** Of the installed executable. */
  readonly digest: string | undefined;
  /** Those of its interfaces. */
  readonly addresses: readonly string[];
  /** The source of its IPv4 default route, which a first peer takes as its address. */
  readonly routedAddress: string | undefined;
  /** The TCP ports on which programs listen. */
  readonly usedPorts: readonly number[];
  /** Whether those may be the listeners of another run's port check. */
  readonly isCheckingPorts: boolean;
  readonly hasService: boolean;
  /** The line of the service's unit that has its flags. */
  readonly unit: string | undefined;
  /** The content of `FOUNDER_MARK`. */
  readonly foundedFrom?: string;
  /** Undefined unless a peer runs there and responds. */
  readonly peer: OwnStatus | undefined;
}

/** Throws for a machine that cannot run the service. */
export function parseInspection(output: string): Omit<Inspected, 'remote'> {
  const facts = new Map(
    [...output.matchAll(/^(\w+)=(.*)$/gm)].map(([, name, value]) => [name!, value!]),
  );
  const [system, processor = '', status = ''] = ['system', 'processor', 'status'].map((name) =>
    facts.get(name),
  );
  const architecture = ARCHITECTURES.get(processor);
  const hasService = facts.has('service');
  if (system !== 'Linux' || architecture === undefined)
    throw refused(`It is ${system} on ${processor}, but Skein needs Linux on x86_64 or aarch64.`);
  if (!facts.has('systemd') || !facts.has('glibc'))
    throw refused(
      `It has no ${facts.has('glibc') ? 'systemd' : 'glibc'}, which the service needs. Use a system such as Debian.`,
    );
  if (!hasService && Number(facts.get('free')) < FREE_KIB_LIMIT)
    throw refused(
      `It has ${Math.floor(Number(facts.get('free')) / 1_024)} MiB free in /usr/local/bin, and needs 1 GiB.`,
    );
  const words = (name: string): readonly string[] => facts.get(name)?.match(/\S+/g) ?? [];
  return {
    hostname: facts.get('hostname') ?? '',
    architecture,
    digest: facts.get('digest'),
    addresses: words('addresses'),
    routedAddress: words('routed')[0],
    usedPorts: words('listening').map((port) => Number.parseInt(port, 16)),
    isCheckingPorts: facts.has('checking'),
    hasService,
    unit: facts.has('ExecStart') ? `ExecStart=${facts.get('ExecStart')}` : undefined,
    ...(facts.has('founding') && { foundedFrom: facts.get('founding')! }),
    peer: status.startsWith('{') ? (JSON.parse(status) as PeerStatus).status : undefined,
  };
}

export const inspect = async (remote: Remote): Promise<Inspected> => ({
  remote,
  ...parseInspection(await remote.run(INSPECT)),
});

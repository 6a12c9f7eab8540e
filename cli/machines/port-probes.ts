// Tries TCP connections between machines. On a machine without a peer, systemd listens on its ports for a moment.

import { baseChains, closedPorts, firewallKind } from '../../actors/index.ts';
import type { HostPort } from '../../mesh/index.ts';
import { quote, REACH_TIMEOUT_MS, type Remote } from './ssh.ts';

export const PORT_CHECK_UNIT = 'skein-port-check';
/** The listeners of a command that was killed end by themselves. */
const LISTENER_TIMEOUT_SECONDS = 90;
const SEPARATOR = '@iptables';

export interface Probe extends HostPort {
  /** What the right machine sends. Private addresses recur, so a connection alone may have reached another one. */
  readonly greeting?: string | undefined;
}

function probeCommand({ host, port, greeting }: Probe): string {
  const check =
    greeting === undefined ? '' : ` && read -u 3 line && test "$line" = ${quote(greeting)}`;
  const script = `exec 3<> ${quote(`/dev/tcp/${host}/${port}`)}${check}`;
  return `timeout ${REACH_TIMEOUT_MS / 1_000} bash -c ${quote(script)} 2> /dev/null`;
}

/** Resolves with the probes that succeed from this machine. All are tried at once. */
export async function probeFrom<T extends Probe>(
  remote: Remote,
  probes: readonly T[],
): Promise<readonly T[]> {
  if (probes.length === 0) return [];
  const jobs = probes.map(
    (probe, index) => `{ ${probeCommand(probe)} && echo reached ${index}; } &`,
  );
  const lines = (await remote.run(`${jobs.join('\n')}\nwait`)).split('\n');
  return probes.filter((_, index) => lines.includes(`reached ${index}`));
}

/** Resolves with whether the machine sends the greeting at all of these ports. The script `serve` goes on after it. */
export async function startListeners(
  remote: Remote,
  ports: readonly number[],
  greeting: string,
  serve: string = 'true',
): Promise<boolean> {
  const listen = ports.map((port) => `--listen=${port}`).join(' ');
  const isUp = ports
    .map((port) => probeCommand({ host: '127.0.0.1', port, greeting }))
    .join(' && ');
  const output = await remote.run(
    `systemd-run --quiet --collect --unit=${PORT_CHECK_UNIT} --property=RuntimeMaxSec=${LISTENER_TIMEOUT_SECONDS} ` +
      `systemd-socket-activate --accept --inetd ${listen} sh -c ${quote(`echo ${quote(greeting)}; ${serve}`)} 2> /dev/null || true\n` +
      `for try in $(seq 30); do if ${isUp}; then echo listening; break; fi; systemctl -q is-active ${PORT_CHECK_UNIT} || break; sleep 0.1; done`,
  );
  return /^listening$/m.test(output);
}

/** Resolves with whether they were still listening. Otherwise a failed probe says nothing. */
export async function stopListeners(remote: Remote): Promise<boolean> {
  const script = `if systemctl -q is-active ${PORT_CHECK_UNIT}; then systemctl stop ${PORT_CHECK_UNIT}; echo stopped; fi`;
  return /^stopped$/m.test(await remote.run(script));
}

/** Resolves with a function that names the machine's firewall if that has no rule for a port. */
export async function readFirewall(remote: Remote): Promise<(port: number) => string | undefined> {
  const output = await remote.run(
    `! firewall-cmd --state > /dev/null 2>&1 || echo firewalld: $(firewall-cmd --list-ports)\n` +
      `nft --terse list ruleset 2> /dev/null | head -c 1000000; echo; echo ${SEPARATOR}; iptables-save -t filter 2> /dev/null || true`,
  );
  const [ruleset = '', saved = ''] = output.split(SEPARATOR);
  const inFirewalld = /^firewalld:(.*)$/m.exec(ruleset)?.[1]?.split(' ');
  if (inFirewalld !== undefined)
    return (port) => (inFirewalld.includes(`${port}/tcp`) ? undefined : 'firewalld');
  const chains = baseChains(ruleset, saved);
  return (port) => (closedPorts(chains, [port]).length > 0 ? firewallKind(chains) : undefined);
}

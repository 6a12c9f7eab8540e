// Makes the cluster addresses of Services local, with iproute2 and iptables; this lasts until the machine restarts.

import { writeFileSync } from 'node:fs';
import {
  asSkeinError,
  failed,
  ok,
  runProgram,
  SkeinError,
  unwrap,
  type Result,
} from '../../../runtime/index.ts';
import { networkInRange, usedText } from '../../objects/routing/range-choice.ts';
import { networksInUse } from './networks/machine-networks.ts';

const PROGRAM_TIMEOUT_MS = 5_000;
const OUTPUT_LIMIT = 200;

// Marked like the kernel's own routes, which network managers leave alone.
const routeTo = (range: string): readonly string[] =>
  range.includes(':')
    ? ['-6', 'route', 'replace', 'local', range, 'dev', 'lo', 'proto', 'kernel']
    : ['route', 'replace', 'local', range, 'dev', 'lo', 'proto', 'kernel', 'scope', 'host'];

/** For IPv6, a local route alone does not let programs bind to these addresses. */
const NONLOCAL_BIND = '/proc/sys/net/ipv6/ip_nonlocal_bind';

/**
 * Forwarded ports of containers apply to all local addresses, and the cluster addresses are local now. Without this
 * rule, a pod with `hostPort: 80` would get the traffic for port 80 of every Service.
 */
const guardOf = (range: string): readonly string[] => ['-d', range, '-j', 'ACCEPT'];

export async function openServiceRange(range: string): Promise<Result<void>> {
  const refuse = (why: string): Result<void> => failed(new SkeinError('unavailable', why));
  if (process.platform !== 'linux') return refuse('cluster IPs need Linux');
  if (process.getuid?.() !== 0) return refuse('this peer is not root: start it as root');
  const taken = networkInRange(range, await networksInUse());
  if (taken !== undefined) {
    return refuse(
      `${usedText(taken)} overlaps ${range} and is already in use on this machine: give that network other addresses, or create the cluster with --service-range`,
    );
  }
  const route = routeTo(range);
  try {
    if (range.includes(':')) writeFileSync(NONLOCAL_BIND, '1');
    unwrap(await runProgram('ip', route, { timeoutMs: PROGRAM_TIMEOUT_MS }));
    await Promise.all(['PREROUTING', 'OUTPUT'].map((chain) => guard(range, chain)));
    return ok(undefined);
  } catch (error) {
    const { code, message } = asSkeinError(error);
    if (code === 'not-found') return refuse('the program ip is missing: install iproute2');
    return refuse(`ip ${route.join(' ')}: ${message.slice(0, OUTPUT_LIMIT)}`);
  }
}

/** Returns the output; undefined when it fails. Without the program, there are no rules to consider. */
async function iptables(range: string, ...args: readonly string[]): Promise<string | undefined> {
  const program = range.includes(':') ? 'ip6tables' : 'iptables';
  const options = { timeoutMs: PROGRAM_TIMEOUT_MS };
  const output = await runProgram(program, ['-w', '-t', 'nat', ...args], options);
  return output.ok ? output.value : undefined;
}

async function guard(range: string, chain: string): Promise<void> {
  const rule = guardOf(range);
  const isThere = (await iptables(range, '-C', chain, ...rule)) !== undefined;
  if (!isThere) await iptables(range, '-I', chain, '1', ...rule);
}

/**
 * A shell command that undoes `openServiceRange` for all ranges. The kernel's own local routes on loopback have a source
 * address or no prefix length.
 */
export const CLOSE_SERVICE_RANGES: string = [
  ['-4', 'iptables'],
  ['-6', 'ip6tables'],
]
  .map(([family, program]) => {
    const ranges = `ip ${family} route show table local dev lo proto kernel | grep -v ' src ' | grep -o '^local [^ ]*/[0-9]*' | cut -c7-`;
    const guards = ['PREROUTING', 'OUTPUT'].map(
      (chain) => `${program} -w -t nat -D ${chain} ${guardOf('"$range"').join(' ')}`,
    );
    const route = `ip ${family} route del table local local "$range" dev lo`;
    return `for range in $(${ranges}); do ${[route, ...guards].join('; ')}; done`;
  })
  .join('; ');

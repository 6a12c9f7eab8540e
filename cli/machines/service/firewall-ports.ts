// Opens the peer's own ports in ufw, firewalld or iptables if the user agrees, and closes them again for the purge.

import { existsSync, readFileSync, realpathSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { openingRemedy, surveyOwnPorts } from '../../../actors/index.ts';
import type { HostOptions, PortOpening } from '../../../actors/index.ts';
import { runProgram, writeFileAtomicSync } from '../../../runtime/index.ts';
import type { Result } from '../../../runtime/index.ts';
import { agrees } from '../../shell/confirmation.ts';
import { refused } from '../../shell/failure.ts';
import { readRecord, updateRecord } from './installation-record.ts';
import { insertions, isOpeningRule, openingRules, withRules } from './iptables-rules.ts';
import { findProgram } from './machine-programs.ts';
import type { Terminal } from '../../shell/terminal.ts';

/** An application profile keeps Skein's rules apart from the user's own rules for the same ports. */
const UFW_PROFILE = '/etc/ufw/applications.d/skein';
/** The files from which Debian's and Red Hat's services load the rules of each program at boot. */
const SAVED_RULES: Readonly<Record<string, readonly string[]>> = {
  iptables: ['/etc/iptables/rules.v4', '/etc/sysconfig/iptables'],
  ip6tables: ['/etc/iptables/rules.v6', '/etc/sysconfig/ip6tables'],
};
const COMMAND_TIMEOUT_MS = 60_000;

const run = (program: string, ...args: readonly string[]): Promise<Result<string>> =>
  runProgram(findProgram(program) ?? program, args, { timeoutMs: COMMAND_TIMEOUT_MS });

async function mustRun(program: string, ...args: readonly string[]): Promise<void> {
  const done = await run(program, ...args);
  if (!done.ok) throw refused(`\`${program} ${args.join(' ')}\` failed: ${done.error.message}`);
}

const textOf = ({ ports, protocol }: PortOpening): string => `${ports}/${protocol}`;

async function openInUfw(ports: readonly string[]): Promise<void> {
  const list = ports.join('|').replaceAll('-', ':');
  writeFileSync(UFW_PROFILE, `[skein]\ntitle=Skein\ndescription=A Skein peer\nports=${list}\n`, {
    mode: 0o644,
  });
  await mustRun('ufw', 'app', 'update', 'skein');
  await mustRun('ufw', 'allow', 'skein');
}

/** Changes both configurations, since a reload would discard the user's runtime rules. */
async function openInFirewalld(ports: readonly string[]): Promise<void> {
  for (const port of ports) {
    if (!(await run('firewall-cmd', '--permanent', `--query-port=${port}`)).ok) {
      updateRecord({ firewalldPorts: [...(readRecord().firewalldPorts ?? []), port] });
      await mustRun('firewall-cmd', '--permanent', `--add-port=${port}`);
    }
  }
  await mustRun('firewall-cmd', ...ports.map((port) => `--add-port=${port}`));
}

async function areOpenInFirewalld(ports: readonly string[]): Promise<boolean> {
  for (const port of ports)
    if (!(await run('firewall-cmd', `--query-port=${port}`)).ok) return false;
  return true;
}

/** Saving all rules would also store those of Docker and of pods, so only Skein's lines change. */
function saveRules(path: string, rules: readonly string[]): void {
  const text = readFileSync(path, 'utf8');
  const changed = withRules(text, rules);
  if (changed !== text)
    writeFileAtomicSync(realpathSync(path), changed, { mode: statSync(path).mode & 0o777 });
}

/** Resolves with whether the rules last beyond a reboot. */
async function openInIptables(openings: readonly PortOpening[]): Promise<boolean> {
  const rules = openingRules(openings);
  for (const [program, paths] of Object.entries(SAVED_RULES)) {
    const listed = await run(program, '-w', '-S', 'INPUT');
    for (const words of listed.ok ? insertions(listed.value, rules) : [])
      await mustRun(program, '-w', ...words);
    for (const path of paths.filter((one) => existsSync(one))) saveRules(path, rules);
  }
  return SAVED_RULES['iptables']!.some((path) => existsSync(path));
}

async function closeInIptables(): Promise<readonly string[]> {
  const failures: string[] = [];
  for (const [program, paths] of Object.entries(SAVED_RULES)) {
    const listed = await run(program, '-w', '-S', 'INPUT');
    for (const rule of listed.ok ? listed.value.split('\n').filter(isOpeningRule) : []) {
      const words = ['-D', ...rule.split(' ').slice(1)];
      if (!(await run(program, '-w', ...words)).ok) failures.push([program, ...words].join(' '));
    }
    for (const path of paths.filter((one) => existsSync(one))) saveRules(path, []);
  }
  return failures;
}

/** Opens the ports if that `isRequested`, or if it `mayAsk` and the user agrees. Throws if the firewall refuses. */
export async function offerToOpenPorts(
  terminal: Terminal,
  options: HostOptions,
  { isRequested, mayAsk }: { readonly isRequested: boolean; readonly mayAsk: boolean },
): Promise<void> {
  if (!isRequested && !mayAsk) return;
  const survey = await surveyOwnPorts(options);
  const { openings, overlay } = survey;
  // The survey sees firewalld only through `nft`, which may not be installed yet.
  const kind = (await run('firewall-cmd', '--state')).ok ? 'firewalld' : survey.kind;
  if (kind === undefined) {
    if (isRequested) terminal.out('No ports were opened: no firewall denies by default.\n');
    return;
  }
  if (kind === 'nftables') {
    if (isRequested && survey.isClosed)
      terminal.out(
        `No ports were opened, because the rules of nftables are your own: ${openingRemedy({ firewall: { kind } }, openings)}.\n`,
      );
    return;
  }
  const ports = [...openings, ...(kind === 'firewalld' ? overlay : [])].map(textOf);
  const isClosed = kind === 'firewalld' ? !(await areOpenInFirewalld(ports)) : survey.isClosed;
  const question = `${kind} blocks ports of Skein. Type yes to open ${ports.join(', ')} to all addresses: `;
  if (!isRequested && !(isClosed && (await agrees(terminal, question)))) return;
  if (kind === 'ufw') await openInUfw(ports);
  if (kind === 'firewalld') await openInFirewalld(ports);
  const isLasting = kind !== 'iptables' || (await openInIptables(openings));
  terminal.out(`Opened ${ports.join(', ')} in ${kind}\n`);
  if (!isLasting)
    terminal.out(
      'These rules end with the next reboot, because there is no /etc/iptables/rules.v4. Add those of `iptables -S | grep skein-ports` to whatever loads your rules.\n',
    );
}

/** Removes only what `offerToOpenPorts` added. Returns the commands that failed. */
export async function closeOpenedPorts(): Promise<readonly string[]> {
  const failures = [...(await closeInIptables())];
  if (existsSync(UFW_PROFILE)) {
    if ((await run('ufw', 'delete', 'allow', 'skein')).ok) rmSync(UFW_PROFILE);
    else failures.push('ufw delete allow skein');
  }
  for (const port of readRecord().firewalldPorts ?? []) {
    const removal = `--remove-port=${port}`;
    const isRemoved = (await run('firewall-cmd', removal)).ok
      ? (await run('firewall-cmd', '--permanent', removal)).ok
      : (await run('firewall-offline-cmd', removal)).ok;
    if (!isRemoved) failures.push(`firewall-cmd --permanent ${removal}`);
  }
  return failures;
}

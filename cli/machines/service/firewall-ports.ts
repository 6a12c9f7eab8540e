// Opens the peer's own ports in ufw or firewalld if the user agrees, and closes them again for the purge.

import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { surveyOwnPorts } from '../../../actors/index.ts';
import type { HostOptions, PortOpening } from '../../../actors/index.ts';
import { runProgram } from '../../../runtime/index.ts';
import type { Result } from '../../../runtime/index.ts';
import { agrees } from '../../shell/confirmation.ts';
import { refused } from '../../shell/failure.ts';
import { readRecord, updateRecord } from './installation-record.ts';
import { findProgram } from './machine-programs.ts';
import type { Terminal } from '../../shell/terminal.ts';

/** An application profile keeps Skein's rules apart from the user's own rules for the same ports. */
const UFW_PROFILE = '/etc/ufw/applications.d/skein';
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

/** Opens the ports if that `isRequested`, or if it `mayAsk` and the user agrees. Throws if the firewall refuses. */
export async function offerToOpenPorts(
  terminal: Terminal,
  options: HostOptions,
  { isRequested, mayAsk }: { readonly isRequested: boolean; readonly mayAsk: boolean },
): Promise<void> {
  if (!isRequested && !mayAsk) return;
  const { openings, overlay, isClosedByUfw } = await surveyOwnPorts(options);
  // The survey sees firewalld only through `nft`, which may not be installed yet.
  const kind = (await run('firewall-cmd', '--state')).ok ? 'firewalld' : 'ufw';
  if (kind === 'ufw' && isClosedByUfw === undefined) {
    if (isRequested) terminal.out('No ports were opened: neither ufw nor firewalld is active.\n');
    return;
  }
  const ports = [...openings, ...(kind === 'ufw' ? [] : overlay)].map(textOf);
  const isClosed = kind === 'ufw' ? isClosedByUfw === true : !(await areOpenInFirewalld(ports));
  const question = `${kind} blocks ports of Skein. Type yes to open ${ports.join(', ')} to all addresses: `;
  if (!isRequested && !(isClosed && (await agrees(terminal, question)))) return;
  await (kind === 'ufw' ? openInUfw(ports) : openInFirewalld(ports));
  terminal.out(`Opened ${ports.join(', ')} in ${kind}\n`);
}

/** Removes only what `offerToOpenPorts` added. Returns the commands that failed. */
export async function closeOpenedPorts(): Promise<readonly string[]> {
  const failures: string[] = [];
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

// Runs probes over this machine's network, and by exec through the driver.

import { connect } from 'node:net';
import { abortWithin, unreachable } from '../../../../runtime/index.ts';
import type { ContainerDriver } from '../driver/container-driver.ts';
import { runCommand } from '../driver/run-command.ts';
import { checkGrpcHealth } from './grpc-health.ts';
import { probeByHttp } from './http-probe.ts';
import { bracketed, type Prober, type ProbeTarget } from './prober.ts';
import type { ProbeOutcome } from './probe-result.ts';

type TcpTarget = Extract<ProbeTarget, { type: 'tcp' }>;
type ExecTarget = Extract<ProbeTarget, { type: 'exec' }>;
type Commanding = Pick<ContainerDriver, 'exec' | 'run'>;

/** How much of a command's output is quoted in messages. */
const QUOTE_CHARACTERS = 1_024;

export function createNodeProber(driver: Commanding): Prober {
  return {
    probe: async (target, signal) => {
      const deadline = abortWithin(signal, target.timeoutMs);
      try {
        return await runProbe(driver, target, deadline);
      } catch (error) {
        const late = deadline.aborted ? `no answer within ${target.timeoutMs} ms` : undefined;
        return late ?? (error as Error).message;
      }
    },
  };
}

function runProbe(
  driver: Commanding,
  target: ProbeTarget,
  signal: AbortSignal,
): Promise<ProbeOutcome> {
  switch (target.type) {
    case 'http':
      return probeByHttp(target, signal);
    case 'tcp':
      return probeByTcp(target, signal);
    case 'exec':
      return probeByExec(driver, target, signal);
    case 'grpc': {
      const { host, port, service } = target;
      return checkGrpcHealth(`${bracketed(host)}:${port}`, service, signal);
    }
    default:
      return unreachable(target);
  }
}

function probeByTcp(
  { host, port, request }: TcpTarget,
  signal: AbortSignal,
): Promise<string | undefined> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host, port, signal });
    const succeed = (): void => {
      socket.destroy();
      resolve(undefined);
    };
    socket.on('error', (error: NodeJS.ErrnoException) =>
      error.code === 'ECONNRESET' && request !== undefined ? succeed() : reject(error),
    );
    socket.on('connect', () => (request === undefined ? succeed() : socket.write(request)));
    socket.on('data', succeed).on('end', succeed);
  });
}

async function probeByExec(
  driver: Commanding,
  { containerId, command, timeoutMs }: ExecTarget,
  signal: AbortSignal,
): Promise<ProbeOutcome> {
  const ended = await runCommand(driver, containerId, command, timeoutMs, signal);
  if (!ended.ok) {
    const { code, message } = ended.error;
    return code === 'timeout' ? message : { unknown: message };
  }
  const { exitCode, output } = ended.value;
  if (exitCode === 0) return undefined;
  return `command exited with ${exitCode}: ${output.slice(0, QUOTE_CHARACTERS).trim()}`;
}

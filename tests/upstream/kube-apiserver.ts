// A real kube-apiserver with etcd, as local processes. Run it only where nothing but loopback is reachable.

import { spawn } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { Agent, request } from 'node:https';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { endProcesses, startMember, untilHealthy, url } from '../conformance/etcd/etcd-member.ts';
import type { Ask, Question, Reply } from '../conformance/kubernetes/question.ts';
import { HANG_MS } from '../timeouts.ts';
import { somePorts } from '../some-ports.ts';
import { buildEtcd, buildKubernetes, etcdProgram, kubernetesProgram } from './built-programs.ts';

const PROGRAM = 'kube-apiserver';

/**
 * Builds kube-apiserver, etcd and the other named Kubernetes programs if they are missing. Throws with the reason if
 * that fails.
 */
export async function prepareApiserver(others: readonly string[] = []): Promise<void> {
  await buildEtcd();
  await buildKubernetes([PROGRAM, ...others]);
}

export interface Apiserver {
  readonly port: number;
  /** Of the server and its store. */
  readonly pids: readonly number[];
  readonly token: string;
  readonly ask: Ask;
  readonly stop: () => Promise<void>;
}

/**
 * Keeps its data and log under `directory`. No controller creates ServiceAccounts here, so pods are admitted without
 * one.
 */
export async function startApiserver(
  directory: string,
  withoutAdmission: readonly string[] = [],
): Promise<Apiserver> {
  const [clientPort, peerPort, port] = (await somePorts(3)) as [number, number, number];
  const plan = { name: 'kubernetes', clientPort, peerPort };
  mkdirSync(directory, { recursive: true });
  const etcd = startMember(plan, [plan], directory, { program: etcdProgram('etcd') });
  await untilHealthy([plan]);

  const token = 'admin-token';
  const file = (name: string, text: string): string => {
    writeFileSync(join(directory, name), text, { mode: 0o600 });
    return join(directory, name);
  };
  const { privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const key = file('accounts.pem', privateKey.export({ type: 'pkcs1', format: 'pem' }));
  const settings = {
    'etcd-servers': url(clientPort),
    'secure-port': port,
    'bind-address': '127.0.0.1',
    'advertise-address': '192.0.2.1',
    'cert-dir': join(directory, 'certificates'),
    'token-auth-file': file('tokens.csv', `${token},admin,,system:masters\n`),
    'authorization-mode': 'Node,RBAC',
    'service-account-issuer': 'https://kubernetes.default.svc',
    'service-account-key-file': key,
    'service-account-signing-key-file': key,
    'service-cluster-ip-range': '10.96.0.0/12',
    'allow-privileged': true,
    'disable-admission-plugins': ['ServiceAccount', ...withoutAdmission].join(','),
    // Disables queueing, because the comparison is about the server and not its flow control.
    'enable-priority-and-fairness': false,
    'max-requests-inflight': 0,
    'max-mutating-requests-inflight': 0,
  };
  const log = join(directory, 'kube-apiserver.log');
  const output = openSync(log, 'w');
  const args = Object.entries(settings).map(([flag, setting]) => `--${flag}=${setting}`);
  const apiserver = spawn(kubernetesProgram(PROGRAM), args, { stdio: ['ignore', output, output] });
  const children = [apiserver, etcd];
  const kill = (): void => children.forEach((child) => child.kill('SIGKILL'));
  process.once('exit', kill);
  const agent = new Agent({ keepAlive: true, rejectUnauthorized: false, maxSockets: 64 });
  const ask: Ask = (question) => askOver(agent, port, token, question);
  const limit = Date.now() + HANG_MS;
  for (;;) {
    const ready = await ask({ method: 'GET', target: '/readyz' }).catch(() => undefined);
    if (ready?.code === 200) break;
    if (apiserver.exitCode !== null || Date.now() > limit) {
      kill();
      throw new Error(`kube-apiserver did not start:\n${readFileSync(log, 'utf8').slice(-2_000)}`);
    }
    await delay(100);
  }
  return {
    port,
    pids: children.map(({ pid }) => pid!),
    token,
    ask,
    stop: async () => {
      agent.destroy();
      // Their data is not needed.
      await endProcesses(children, 'SIGKILL');
      process.off('exit', kill);
    },
  };
}

function askOver(agent: Agent, port: number, token: string, question: Question): Promise<Reply> {
  const { method, target, body, type = 'application/json', accept } = question;
  const sent = body === undefined || typeof body === 'string' ? body : JSON.stringify(body);
  const headers = {
    authorization: `Bearer ${token}`,
    ...(accept === undefined ? {} : { accept }),
    ...(sent === undefined
      ? {}
      : { 'content-type': type, 'content-length': Buffer.byteLength(sent) }),
  };
  return new Promise((answered, failed) => {
    const asked = request(
      { host: '127.0.0.1', port, method, path: target, headers, agent },
      (response) => {
        const pieces: Buffer[] = [];
        response.on('data', (piece: Buffer) => pieces.push(piece));
        response.on('error', failed);
        response.on('end', () =>
          answered({ code: response.statusCode ?? 0, body: read(Buffer.concat(pieces)) }),
        );
      },
    );
    // Some requests make it panic: then it hangs up.
    asked.on('error', (error: NodeJS.ErrnoException) =>
      error.code === 'ECONNRESET' ? answered({ code: 500, body: '' }) : failed(error),
    );
    asked.end(sent);
  });
}

function read(bytes: Buffer): unknown {
  const text = bytes.toString();
  try {
    return JSON.parse(text) as unknown;
  } catch {
    return text;
  }
}

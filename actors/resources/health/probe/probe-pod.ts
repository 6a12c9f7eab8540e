// The manifest of a probe pod, and the scripts that run in it. Pure.

import type { Pod } from 'kubernetes-types/core/v1.d.ts';
import { BUILT_IN_IMAGE } from '../../../objects/images/built-in-image.ts';
import type { ProbeMachine } from './probe-machine.ts';

export const PROBE_NAMESPACE = 'kube-system';
export const PROBE_PORT = 8080;
/** The pod ends by itself if its peer is killed during a probe. */
const LIFETIME_SECONDS = 180;
/** A new pod's routes and policies may take a moment to reach other nodes, so each check is retried this long. */
export const CHECK_TIMEOUT_MS = 12_000;

const SERVER_SCRIPT = `
const { exit } = require('node:process').on('SIGTERM', () => exit());
require('node:http').createServer((request, response) => response.end()).listen(${PROBE_PORT});
require('node:timers/promises').scheduler.wait(${LIFETIME_SECONDS * 1_000}).then(() => exit());
`;

/** What the script tries: it resolves `name`, and sends a request to each URL. */
export interface CheckTargets {
  readonly name: string;
  readonly urls: readonly string[];
}

/** Prints a JSON array with one string for the name and one for each URL: empty, or why the check failed. */
export const checkScript = ({ name, urls }: CheckTargets): string => `
const { scheduler } = require('node:timers/promises');
const deadline = AbortSignal.timeout(${CHECK_TIMEOUT_MS});
const retry = async (attempt) => {
  for (;;) {
    const why = await attempt().then(() => '', (error) => error.name === 'AbortError' ? 'timeout' : String(error.code ?? error));
    if (why === '' || deadline.aborted) return why;
    await scheduler.wait(250);
  }
};
const resolver = new (require('node:dns').promises.Resolver)({ timeout: 1000, tries: 1 });
const resolve = (name) => resolver.resolve4(name).catch((error) => error.code === 'ENODATA' ? resolver.resolve6(name) : Promise.reject(error));
const get = (url) => new Promise((done, fail) => {
  const options = { agent: false, rejectUnauthorized: false, signal: AbortSignal.timeout(2000) };
  require(url.split(':')[0]).get(url, options, (response) => done(response.resume())).on('error', fail);
});
Promise.all([retry(() => resolve(${JSON.stringify(name)})), ...${JSON.stringify(urls)}.map((url) => retry(() => get(url)))])
  .then((results) => require('node:fs').writeSync(1, JSON.stringify(results)));
`;

/**
 * With a container engine, the built-in image gets this peer's Node.js from read-only mounts, so nothing large is
 * copied. Pods that are processes have no network of their own to check, and only sleep.
 */
export function probePod(
  name: string,
  { evaluate, paths }: Pick<ProbeMachine, 'evaluate' | 'paths'>,
  hasEngine: boolean,
): Pod {
  const mounts = hasEngine ? paths.map((path, index) => ({ name: `host-${index}`, path })) : [];
  const inEngine = {
    command: [...evaluate, SERVER_SCRIPT],
    volumeMounts: mounts.map(({ name, path }) => ({ name, mountPath: path, readOnly: true })),
    // The executable may be readable by root only.
    securityContext: {
      runAsUser: 0,
      allowPrivilegeEscalation: false,
      capabilities: { drop: ['ALL'] },
    },
  };
  return {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: PROBE_NAMESPACE },
    spec: {
      restartPolicy: 'Never',
      terminationGracePeriodSeconds: 1,
      containers: [
        {
          name: 'probe',
          image: BUILT_IN_IMAGE,
          imagePullPolicy: 'Never',
          ...(hasEngine ? inEngine : { command: ['sleep', String(LIFETIME_SECONDS)] }),
        },
      ],
      volumes: mounts.map(({ name, path }) => ({ name, hostPath: { path } })),
    },
  };
}

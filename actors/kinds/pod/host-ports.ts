// The host ports that pods use on a node, and which of them conflict.

import type { PodSpec } from 'kubernetes-types/core/v1.d.ts';
import { lastingContainers } from './lasting-containers.ts';

const EVERYWHERE: ReadonlySet<string> = new Set(['', '0.0.0.0', '::']);

/** `PROTOCOL/PORT` for all addresses of the node, or `PROTOCOL/PORT/ADDRESS` for one. Without duplicates. */
export function hostPortsOf(spec: Readonly<PodSpec> | undefined): readonly string[] {
  const taken = lastingContainers(spec).flatMap(({ ports }) =>
    (ports ?? []).flatMap(({ hostPort = 0, hostIP = '', protocol = 'TCP' }) => {
      if (hostPort === 0) return [];
      return [`${protocol}/${hostPort}${EVERYWHERE.has(hostIP) ? '' : `/${hostIP}`}`];
    }),
  );
  return [...new Set(taken)];
}

/**
 * Whether any wanted port is already in use. A port on all addresses conflicts with the same port on any single
 * address.
 */
export function isAnyTaken(wanted: readonly string[], taken: Iterable<string>): boolean {
  if (wanted.length === 0) return false;
  for (const one of taken) {
    const isSame = (port: string): boolean =>
      port === one || port.startsWith(`${one}/`) || one.startsWith(`${port}/`);
    if (wanted.some(isSame)) return true;
  }
  return false;
}

/** Kubernetes' message for a pod that cannot run because of such a conflict. */
export const PORTS_TAKEN = "node(s) didn't have free ports for the requested pod ports";

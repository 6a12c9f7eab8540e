// The read endpoints of the kubelet's API, which every node serves: their paths, and the port by which they are read.

import type { Result } from '../../../runtime/index.ts';

/** Prometheus Operator assumes this port, whatever the Node's status says. */
export const KUBELET_PORT = 10_250;

export const KUBELET_PATHS = [
  '/healthz',
  '/metrics',
  '/metrics/cadvisor',
  '/metrics/resource',
  '/pods',
  '/stats/summary',
] as const;

export type KubeletPath = (typeof KUBELET_PATHS)[number];

export const parseKubeletPath = (text: unknown): KubeletPath | undefined =>
  KUBELET_PATHS.find((path) => text === path || text === `${path}/`);

export interface KubeletPage {
  readonly contentType: string;
  readonly text: string;
}

/** Reads a page of any node. Errors: unavailable. */
export type ReadKubeletPage = (node: string, path: KubeletPath) => Promise<Result<KubeletPage>>;

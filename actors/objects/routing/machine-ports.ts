// Which ports of machines stay theirs, whatever Services ask for. Pure.

import type { Stored } from '../../kinds/kinds.ts';
import type { ObjectView } from '../objects.ts';

/** By which people reach their machines: a Service that had it on all of them would lock everybody out. */
export const SSH_PORT = 22;

/** Whether this is the port for SSH of a machine, and not of an address that a Service has for itself. */
export const isSshOfMachine = (
  view: Pick<ObjectView, 'list'>,
  address: string,
  port: number,
): boolean =>
  port === SSH_PORT &&
  view
    .list('Node')
    .some(({ status }) => status?.addresses?.some((one) => one.address === address) === true);

export const addressesOfNode = (node: Stored<'Node'> | undefined): readonly string[] =>
  (node?.status?.addresses ?? [])
    .filter(({ type }) => type.endsWith('IP'))
    .map(({ address }) => address);

export const isExcludedFromBalancers = ({ metadata }: Pick<Stored<'Node'>, 'metadata'>): boolean =>
  metadata?.labels?.['node.kubernetes.io/exclude-from-external-load-balancers'] !== undefined;

export const isLoopback = (address: string): boolean => /^(127\.|::1$)/.test(address);

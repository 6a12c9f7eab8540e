// In-memory federated zones, for tests of code that uses federation links. Links can be cut and healed by zone name.

import type { Duplex } from 'node:stream';
import type { FederationService, FederationLinks, ZoneStatusReport } from '../../../mesh/index.ts';
import { failed, ok, SkeinError } from '../../../runtime/index.ts';
import { connectedPair } from './connected-pair.ts';

export interface TiedZones {
  readonly of: (zone: string) => FederationLinks;
  /** No streams pass between these two any more, and open ones break. */
  readonly cut: (one: string, other: string) => void;
  readonly heal: (one: string, other: string) => void;
  readonly tell: (report: ZoneStatusReport) => void;
}

type Handler = Parameters<FederationLinks['handle']>[1];

export function createTiedZones(names: readonly string[]): TiedZones {
  const handlers = new Map<string, Handler>();
  const broken = new Set<string>();
  const open = new Map<string, Set<Duplex>>();
  const listeners = new Set<() => void>();
  const reports = new Map<string, ZoneStatusReport>();
  const link = (one: string, other: string): string => [one, other].sort().join('|');
  const changed = (): void => listeners.forEach((told) => told());

  const openFrom =
    (self: string): FederationLinks['open'] =>
    async (zone, service, header) => {
      if (!names.includes(zone)) {
        return failed(new SkeinError('not-found', `no zone is named ${zone}`));
      }
      const handler = handlers.get(`${zone} ${service}`);
      if (broken.has(link(self, zone)) || handler === undefined) {
        return failed(new SkeinError('unavailable', `zone ${zone} does not answer`));
      }
      const [near, far] = connectedPair();
      const streams = open.get(link(self, zone)) ?? new Set();
      open.set(link(self, zone), streams.add(near).add(far));
      handler(self, structuredClone(header), far);
      return ok(near);
    };

  return {
    of: (self) => ({
      zones: () =>
        names
          .filter((name) => name !== self)
          .map((name) => ({
            name,
            isReachable: !broken.has(link(self, name)),
            sinceMs: 0,
            report: reports.get(name),
            roundTripMs: 1,
          })),
      onZones: (told) => {
        listeners.add(told);
        return () => void listeners.delete(told);
      },
      open: openFrom(self),
      handle: (service: FederationService, handler) => {
        handlers.set(`${self} ${service}`, handler);
        return () => void handlers.delete(`${self} ${service}`);
      },
    }),
    cut: (one, other) => {
      broken.add(link(one, other));
      for (const stream of open.get(link(one, other)) ?? []) stream.destroy();
      open.delete(link(one, other));
      changed();
    },
    heal: (one, other) => {
      broken.delete(link(one, other));
      changed();
    },
    tell: (said) => {
      reports.set(said.zone, said);
      changed();
    },
  };
}

// Bounds the UDP flows between zones. Each flow takes a stream of a federation link, and UDP never says that it is over.

import { Duplex } from 'node:stream';
import type { Clock, Timer } from '../../../../runtime/index.ts';

/** The most flows at one peer in each direction. */
export const FLOWS_LIMIT = 512;
export const FLOW_IDLE_TIMEOUT_MS = 60_000;
const SWEEP_INTERVAL_MS = 2_000;

interface Flow {
  readonly stream: Duplex;
  readonly isValid: () => boolean;
}

/**
 * Wraps the stream of a flow. The flow ends when it is idle, when `isValid` says that its endpoint is gone, or when a
 * new flow needs its place: then the namespace with the most flows loses its least recently used one.
 */
export type FlowTracker = (namespace: string, inner: Duplex, isValid: () => boolean) => Duplex;

export function createFlowTracker(clock: Clock): FlowTracker {
  /** The time of each flow's last datagram, by namespace, least recently used first. */
  const namespaces = new Map<string, Map<Flow, number>>();
  let count = 0;
  let timer: Timer | undefined;

  const sweep = (): void => {
    const nowMs = clock.monotonicMs();
    for (const flows of namespaces.values()) {
      for (const [{ stream, isValid }, usedMs] of flows) {
        if (nowMs - usedMs >= FLOW_IDLE_TIMEOUT_MS || !isValid()) stream.destroy();
      }
    }
    timer = count === 0 ? undefined : clock.setTimer(SWEEP_INTERVAL_MS, sweep);
  };
  const evict = (): void => {
    const largest = [...namespaces.values()].reduce((a, b) => (b.size > a.size ? b : a));
    largest.keys().next().value?.stream.destroy();
  };

  return (namespace, inner, isValid) => {
    if (count >= FLOWS_LIMIT) evict();
    const flows = namespaces.get(namespace) ?? new Map<Flow, number>();
    const touch = (): void => {
      if (flows.delete(flow)) flows.set(flow, clock.monotonicMs());
    };
    const stream = new Duplex({
      read: () => void inner.resume(),
      write: (chunk: Buffer, _, done) => {
        touch();
        inner.write(chunk, done);
      },
      final: () => void stream.destroy(),
      destroy: (_error, done) => {
        flows.delete(flow);
        if (flows.size === 0) namespaces.delete(namespace);
        count--;
        inner.destroy();
        done(null);
      },
    });
    const flow: Flow = { stream, isValid };
    namespaces.set(namespace, flows.set(flow, clock.monotonicMs()));
    count++;
    inner.on('data', (chunk: Buffer) => {
      touch();
      if (!stream.push(chunk)) inner.pause();
    });
    for (const event of ['end', 'close', 'error']) inner.on(event, () => stream.destroy());
    timer ??= clock.setTimer(SWEEP_INTERVAL_MS, sweep);
    return stream;
  };
}

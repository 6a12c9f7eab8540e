// The probe of one node: runs it on request, remembers its result, and is the partner for other nodes' probes.

import type { Duplex } from 'node:stream';
import { createSingleFlight } from '../../../runtime/index.ts';
import type { ProbeResult, ProbeStep } from '../../node/health/probe-result.ts';
import { networkOf } from '../../objects/routing/zone-network.ts';
import type { OpenedParts } from '../../resources/peer-parts.ts';
import type { PeerPorts } from '../peer-ports.ts';
import { createProbePods } from '../../resources/health/probe/probe-pods.ts';
import {
  PROBE_PROTOCOL,
  STREAM_TIMEOUT_MS,
  writeResponse,
} from '../../resources/health/probe/probe-protocol.ts';
import {
  probeNode,
  type NodeProbe,
  type ProbeContext,
} from '../../resources/health/probe/probe-run.ts';
import { INGRESS_PORTS, startFailure } from '../../resources/health/probe/probe-steps.ts';

/** Undefined in the simulator, which has no real machine to probe. */
export function openProbe(
  own: Pick<ProbeContext, 'node' | 'nodeAddress' | 'driver' | 'policyEvaluator'>,
  { pods: { probe: machine, staticPods }, clock, random }: PeerPorts,
  { mesh, store, objects: { view } }: OpenedParts,
): NodeProbe | undefined {
  if (machine === undefined) return undefined;
  const pods = createProbePods({ ...own, machine, view, staticPods, clock, random });
  const network = () => networkOf(store.view);
  const context: ProbeContext = { ...own, machine, pods, mesh, view, network, clock };
  let last = machine.load();
  const record = async (steps: readonly ProbeStep[]): Promise<ProbeResult> => {
    const result = { node: own.node, atMs: clock.wallMs(), steps: [...steps] };
    last = Promise.resolve(result);
    await machine.save(result);
    return result;
  };
  const probing = createSingleFlight<ProbeResult>();
  const run = (): Promise<ProbeResult> => probing('', () => probeNode(context).then(record));

  const serve = (stream: Duplex, closed: Promise<unknown>): Promise<unknown> =>
    pods.withPod(async (pod) => {
      if (pod.ok) {
        writeResponse(stream, { uid: pod.value.uid, address: pod.value.address });
        return closed;
      }
      const { code, message: why } = pod.error;
      writeResponse(stream, { why });
      return code === 'overloaded' ? undefined : record([startFailure(why)]);
    });
  /** The requester chooses neither the address nor the ports. */
  const connect = async (from: string, stream: Duplex): Promise<void> => {
    const address = mesh.member(from)?.facts.nodeAddress;
    if (address === undefined) return void stream.destroy();
    const tried = await Promise.all(
      INGRESS_PORTS.map(async (port) => ({ port, why: await machine.connect(address, port) })),
    );
    writeResponse(
      stream,
      tried.flatMap(({ port, why }) => (why === undefined ? [] : [{ port, why }])),
    );
  };
  mesh.handleStream(PROBE_PROTOCOL, (from, header, stream) => {
    const timer = clock.setTimer(STREAM_TIMEOUT_MS, () => stream.destroy());
    const closed = new Promise((resolve) => stream.once('close', resolve)).then(timer.cancel);
    // The requester closes the stream, with a reset.
    stream.on('error', () => undefined).resume();
    const { request } = (header ?? {}) as { readonly request?: unknown };
    const respond = async (): Promise<unknown> => {
      if (request === 'run') return writeResponse(stream, await run());
      if (request === 'serve') return serve(stream, closed);
      return request === 'connect' ? connect(from, stream) : stream.destroy();
    };
    respond().catch(() => stream.destroy());
  });
  return { pods, run, lastResult: () => last };
}

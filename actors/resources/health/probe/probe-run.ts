// Probes this node: starts a pod, checks its network against a partner node, and has the partner try the Ingress ports.

import type { Member, Mesh } from '../../../../mesh/index.ts';
import { failed, ok, SkeinError, type Clock, type Result } from '../../../../runtime/index.ts';
import { isNodeReady } from '../../../kinds/core/node-status.ts';
import type { ContainerDriver } from '../../../node/containers/driver/container-driver.ts';
import { runCommand } from '../../../node/containers/driver/run-command.ts';
import type { ProbeResult, ProbeStep } from '../../../node/health/probe-result.ts';
import type { PolicyEvaluator } from '../../../node/routing/policies/policy-evaluator.ts';
import { API_SERVICE, CLUSTER_DOMAIN } from '../../../objects/routing/cluster-addresses.ts';
import { servingAddressesOf } from '../../../objects/ingress/ingress-readiness.ts';
import { apiAddressOf, dnsAddressOf } from '../../../objects/routing/zone-network.ts';
import type { ZoneNetwork } from '../../../objects/routing/zone-network.ts';
import type { ObjectView } from '../../../objects/objects.ts';
import type { ProbeMachine } from './probe-machine.ts';
import { CHECK_TIMEOUT_MS, checkScript, PROBE_PORT } from './probe-pod.ts';
import type { ProbePods, RunningProbePod } from './probe-pods.ts';
import { withResponse } from './probe-protocol.ts';
import { INGRESS_PORTS, ingressStep, networkStep, startFailure, step } from './probe-steps.ts';

export interface NodeProbe {
  readonly pods: Pick<ProbePods, 'source' | 'onChange'>;
  /** Concurrent calls share one probe. */
  readonly run: () => Promise<ProbeResult>;
  readonly lastResult: () => Promise<ProbeResult | undefined>;
}

export interface ProbeContext {
  readonly node: string;
  readonly nodeAddress: () => string;
  readonly machine: ProbeMachine;
  readonly pods: ProbePods;
  readonly driver: ContainerDriver;
  readonly policyEvaluator: PolicyEvaluator;
  readonly mesh: Pick<Mesh, 'members' | 'openStream'>;
  readonly view: Pick<ObjectView, 'get'>;
  readonly network: () => ZoneNetwork;
  readonly clock: Clock;
}

/** The pod that the probe pod connects to. */
interface TargetPod extends Pick<RunningProbePod, 'uid' | 'address'> {
  readonly description: string;
}

/** Extra time for Node.js to start in the pod, and for the last attempt of each check. */
const EXEC_MARGIN_MS = 8_000;
const SERVICE_NAME = `${API_SERVICE.name}.${API_SERVICE.namespace}.svc.${CLUSTER_DOMAIN}`;
const STARTED = step('pod', 'passed', 'a pod started');

export async function probeNode(context: ProbeContext): Promise<readonly ProbeStep[]> {
  if (context.driver.images === undefined) {
    const skipped = step('dns', 'skipped', 'pods are processes here, without a network to check');
    return context.pods.withPod((pod) =>
      Promise.resolve(pod.ok ? [STARTED, skipped] : [startFailure(pod.error.message)]),
    );
  }
  const partner = choosePartner(context);
  const [podSteps, ingress] = await Promise.all([
    checkPods(context, partner),
    checkIngress(context, partner),
  ]);
  return [...podSteps, ingress];
}

/** The next node by name that is ready and runs containers, so that the nodes form a ring. */
function choosePartner({ node, mesh, view }: ProbeContext): Result<Member> {
  const nameOf = ({ facts }: Member): string => facts.name ?? '';
  const others = mesh
    .members()
    .filter((member) => {
      const other = view.get('Node', '', nameOf(member));
      const hasEngine = member.facts.drivers?.includes('cri') === true;
      const isUp = member.status === 'alive' && other !== undefined && isNodeReady(other);
      return nameOf(member) !== node && hasEngine && isUp;
    })
    .sort((a, b) => (nameOf(a) < nameOf(b) ? -1 : 1));
  const partner = others.find((member) => nameOf(member) > node) ?? others[0];
  if (partner !== undefined) return ok(partner);
  return failed(new SkeinError('not-found', 'no other node is ready to run containers'));
}

/**
 * The partner node's probe pod starts concurrently with this node's. Without a partner, a second pod on this node is
 * the target.
 */
async function checkPods(context: ProbeContext, partner: Result<Member>): Promise<ProbeStep[]> {
  const { pods } = context;
  let release = (): void => undefined;
  const released = new Promise<void>((resolve) => (release = resolve));
  const remote = new Promise<Result<TargetPod>>((resolve) => {
    if (!partner.ok) return resolve(partner);
    const { peer, facts } = partner.value;
    void withResponse(context, peer, 'serve', (response) => {
      const served = response.ok ? response.value : { why: response.error.message };
      resolve(
        'why' in served
          ? failed(new SkeinError('unavailable', `${facts.name} started no pod: ${served.why}`))
          : ok({ ...served, description: `a pod on ${facts.name}` }),
      );
      return released;
    });
  });
  return pods.withPod(async (own) => {
    try {
      if (!own.ok) return [startFailure(own.error.message)];
      const target = await remote;
      if (target.ok) return [STARTED, ...(await checkNetwork(context, own.value, target.value))];
      const why = `no pod on another node was tried: ${target.error.message}`;
      return await pods.withPod(async (second) => {
        if (!second.ok) return [startFailure(second.error.message)];
        const local = { ...second.value, description: 'a second pod on this node' };
        const checked = await checkNetwork(context, own.value, local);
        return [STARTED, ...checked, step('pod-to-pod', 'skipped', why)];
      });
    } finally {
      release();
    }
  });
}

const urlHost = (address: string): string => (address.includes(':') ? `[${address}]` : address);

async function checkNetwork(
  { machine, driver, policyEvaluator, network }: ProbeContext,
  own: RunningProbePod,
  { uid: podUid, address, description }: TargetPod,
): Promise<readonly ProbeStep[]> {
  const service = { address: apiAddressOf(network()), port: API_SERVICE.port, protocol: 'TCP' };
  const urls = [
    `https://${urlHost(service.address)}:${service.port}/livez`,
    `http://${urlHost(address)}:${PROBE_PORT}/`,
  ];
  const command = [...machine.evaluate, checkScript({ name: SERVICE_NAME, urls })];
  const ran = await runCommand(driver, own.containerId, command, CHECK_TIMEOUT_MS + EXEC_MARGIN_MS);
  const output = ran.ok ? ran.value.output : ran.error.message;
  const [, ...reasons] = /\["(.*?)","(.*?)","(.*?)"\]/.exec(output) ?? [];
  if (reasons.length === 0) return [startFailure(`the checks did not run in it: ${output}`)];
  const checks = [
    ['dns', SERVICE_NAME, { address: dnsAddressOf(network()), port: 53, protocol: 'UDP' }],
    ['service', `the Service ${API_SERVICE.name}`, service],
    ['pod-to-pod', description, { podUid, port: PROBE_PORT, protocol: 'TCP' }],
  ] as const;
  return checks.map(([name, target, destination], index) => {
    const isDeniedByPolicy = !policyEvaluator.mayReach(own.address, destination);
    return networkStep({ name, target, why: reasons[index]!, isDeniedByPolicy });
  });
}

/**
 * Until an Ingress exists, nothing listens on the Ingress ports, so this peer listens on them while the partner node
 * connects.
 */
async function checkIngress(context: ProbeContext, partner: Result<Member>): Promise<ProbeStep> {
  const { node, machine, view } = context;
  const nodeAddress = context.nodeAddress();
  const skipped = (why: string): ProbeStep =>
    step('ingress', 'skipped', `the Ingress ports were not tried from another machine: ${why}`);
  if (!partner.ok) return skipped(partner.error.message);
  const { peer, facts, addresses } = partner.value;
  const isIpv6 = nodeAddress.includes(':');
  if (
    facts.nodeAddress?.includes(':') === !isIpv6 &&
    !addresses.some((one) => one.startsWith('[') === isIpv6)
  )
    return skipped(`${facts.name} has no ${isIpv6 ? 'IPv6' : 'IPv4'} address`);
  const isServing = servingAddressesOf(view.get('Node', '', node)).length > 0;
  const closers = await Promise.all(
    isServing ? [] : INGRESS_PORTS.map((port) => machine.listen(nodeAddress, port)),
  );
  return withResponse(context, peer, 'connect', (closed) => {
    for (const close of closers) close();
    return closed.ok
      ? ingressStep(facts.name ?? peer, nodeAddress, closed.value, isServing)
      : skipped(closed.error.message);
  });
}

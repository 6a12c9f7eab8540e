// The actor that serves DNS at one address: the cluster DNS address that pods use, or the failover address that other
// machines query.

import type { Actor, Context, Result } from '../../../../runtime/index.ts';
import { dnsAddressOf, type ZoneNetwork } from '../../../objects/routing/zone-network.ts';
import type { NameView } from './cluster-records.ts';
import type { CustomNames } from './custom-names.ts';
import type { DnsQueryHandler, DnsSockets } from './dns-sockets.ts';
import { createDnsForwarder, createForwardingSlots } from './dns-forwarder.ts';
import { createDnsServer, type DnsServerDependencies } from './dns-server.ts';
import { upstreamServers, type MachineResolvers } from './upstream-servers.ts';

/** Another peer on this machine may have the address, and release it later. */
const RETRY_MS = 5_000;

export interface DnsOptions extends Pick<DnsServerDependencies, 'bareNamespaceOf'> {
  readonly view: NameView;
  readonly network: ZoneNetwork;
  /** The zone's current pod ranges. Default: those of `network`. */
  readonly podRanges?: () => readonly string[];
  readonly customNames?: CustomNames;
  readonly sockets: DnsSockets;
  /** Called for each query, since the resolvers change with the machine's network. */
  readonly resolvers: () => MachineResolvers;
  /**
   * The failover address, which other machines query while their peer is down; undefined while this machine has none.
   * Default: the cluster DNS address.
   */
  readonly reliefAddress?: () => string | undefined;
}

interface Open {
  readonly close: () => void;
}

export type DnsMessage =
  | { readonly type: 'open' }
  | { readonly type: 'opened'; readonly outcome: Result<Open> };

interface DnsState extends DnsOptions {
  open: Open | undefined;
  /** Whether it was already logged that the address is not available. */
  isRefused: boolean;
}

export const dnsActor: Actor<DnsMessage, DnsState, DnsOptions> = {
  start: (options, ctx) => {
    ctx.self.tell({ type: 'open' });
    return { ...options, open: undefined, isRefused: false };
  },
  receive: (state, message, ctx) => {
    if (message.type === 'open') listen(state, ctx);
    else handleOpened(state, message.outcome, ctx);
    return state;
  },
  stopped: ({ open }) => open?.close(),
};

/** One forwarder for the machine's resolvers and one for each forwarded domain, since each tracks its servers' health. */
function createForwarders(
  { network, sockets: { exchange }, resolvers, customNames }: DnsState,
  { clock, random }: Context<DnsMessage>,
): (name: string) => DnsQueryHandler {
  const slots = createForwardingSlots();
  const create = (servers: () => readonly string[]): DnsQueryHandler =>
    createDnsForwarder({ exchange, servers, clock, random }, slots);
  const own = dnsAddressOf(network);
  const ofMachine = create(() => upstreamServers(resolvers(), own));
  const ofDomains = new WeakMap<readonly string[], DnsQueryHandler>();
  return (name) => {
    const servers = customNames?.resolversOf(name);
    if (servers === undefined) return ofMachine;
    return ofDomains.getOrInsertComputed(servers, () => create(() => servers));
  };
}

function listen(state: DnsState, ctx: Context<DnsMessage>): void {
  const { view, network, sockets, customNames, reliefAddress } = state;
  const own = dnsAddressOf(network);
  const address = reliefAddress === undefined ? own : reliefAddress();
  if (address === undefined) {
    ctx.after('open', RETRY_MS, { type: 'open' });
    return;
  }
  const ranges = (): readonly string[] => [
    ...network.services,
    ...(state.podRanges?.() ?? network.pods),
  ];
  const handle = createDnsServer({
    view,
    ranges,
    bareNamespaceOf: state.bareNamespaceOf,
    forwarderFor: createForwarders(state, ctx),
    ...(customNames && { customRecords: customNames.recordsOf }),
  });
  ctx.run<Open>(
    async (signal) => {
      const opening = await sockets.listen(address, handle);
      // The actor has stopped meanwhile, so the address must be released.
      if (signal.aborted && opening.ok) opening.value.close();
      return opening;
    },
    (outcome) => ({ type: 'opened', outcome }),
  );
}

function handleOpened(state: DnsState, outcome: Result<Open>, ctx: Context<DnsMessage>): void {
  if (outcome.ok) {
    state.open = outcome.value;
    state.isRefused = false;
    return;
  }
  // The failover address exists only once the pod network is up.
  const isEarly = state.reliefAddress !== undefined && outcome.error.code === 'unavailable';
  if (!state.isRefused && !isEarly) {
    ctx.log.warn('cannot serve DNS at this address; another program may be using it', {
      address: state.reliefAddress?.() ?? dnsAddressOf(state.network),
      why: outcome.error.message,
    });
    state.isRefused = true;
  }
  ctx.after('open', RETRY_MS, { type: 'open' });
}

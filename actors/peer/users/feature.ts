// The users feature: invitations and logins, OIDC, and the revocation of tokens and certificates.

import { X509Certificate } from 'node:crypto';
import { failed, SkeinError } from '../../../runtime/index.ts';
import type { ApiOptions } from '../../api/options.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';
import { createCredentialChecks } from '../../api/users/credential-checks.ts';
import {
  authenticationIn,
  authenticationRecord,
  createOidcAuthenticators,
} from '../../api/users/oidc/authenticators.ts';
import { compileClaimMapping } from '../../api/users/oidc/claim-mapping.ts';
import { hideClientSecrets, withStoredSecrets } from '../../api/users/oidc/client-secrets.ts';
import { createHandOver } from '../../api/users/hand-over.ts';
import { authenticationSpec } from '../../api/users/oidc/configuration.ts';
import { createSignIn } from '../../api/users/sign-in.ts';
import { charterOf, ownZone } from '../../objects/federation/charter.ts';
import { serverNameOf } from '../../objects/federation/server-names.ts';
import { ACCOUNT_ISSUER } from '../../objects/pki/account-claims.ts';
import { dashboardUrl, publishedHost } from '../../objects/users/published-host.ts';
import { hashOf } from '../../objects/users/records.ts';
import { serveUsers } from '../../zone/users/user-mirror.ts';
import { keepUsers } from '../../zone/users/user-upkeep.ts';
import type { Feature, RunningPeer } from '../feature.ts';
import { zoneSettings, type SettingsObject } from '../../resources/zone-settings.ts';
import { clientCertificates } from '../../resources/users/credential-resources.ts';
import { userRules } from './record-rules.ts';
import { invitations } from '../../resources/users/invitation-resource.ts';
import { authorityIn, zoneDirectory } from '../../resources/users/zone-directory.ts';
import { logins, users, type UserDependencies } from '../../resources/users/user-resources.ts';

/** The most peers that a new kubeconfig names. */
const CONTEXTS_LIMIT = 8;
/** 128 bits, in hex. */
const PIN_LENGTH = 32;

/** Users are outside the cluster, so they get public addresses. */
const clientApi = ({ options, parts: { mesh } }: RunningPeer): string =>
  mesh.member(mesh.self)?.facts.publicApi ?? options.api();

/** A link to a peer's own address pins the keys of the cluster's CAs, since no client knows them yet. */
function linkTo(peer: RunningPeer, fields: Readonly<Record<string, string>>): string {
  const { view } = peer.parts.store;
  const pinned = publishedHost(view) === undefined ? authorityIn(view) : '';
  const pins = (pinned.match(/-----BEGIN[^-]+-----[^-]+-----END[^-]+-----/g) ?? []).map((pem) => {
    const key = new X509Certificate(pem).publicKey.export({ type: 'spki', format: 'der' });
    return hashOf(key).slice(0, PIN_LENGTH);
  });
  const all = Object.entries({ ...fields, ...(pins.length > 0 && { ca: pins.join('.') }) });
  // Unlike an ampersand, a comma needs no quotes in a shell.
  const fragment = all.map(([name, value]) => `${name}=${value}`).join(',');
  return `${dashboardUrl(view, clientApi(peer))}${fragment && `#${fragment}`}`;
}

/** A user of one namespace may list neither peers nor zones, so a login comes with their addresses. */
function endpointsOf(own: RunningPeer): ReturnType<UserDependencies['endpoints']> {
  const { store, mesh } = own.parts;
  const others = mesh
    .members()
    .filter(({ peer, status }) => peer !== mesh.self && status === 'alive')
    .flatMap(({ peer, facts: { name = peer, api, publicApi } }) =>
      api ? { name, server: publicApi ?? api } : [],
    );
  const zones = Object.entries(charterOf(store.view)?.zones ?? {}).map(
    ([name, { addresses, apiAuthority }]) => ({
      metadata: { name },
      spec:
        name === ownZone(store.view)
          ? {}
          : { addresses, apiAuthority, serverName: serverNameOf(name) },
    }),
  );
  const peers = [{ name: own.options.name, server: clientApi(own) }, ...others];
  return { peers: peers.slice(0, CONTEXTS_LIMIT), zones };
}

export type AuthenticationSettings = SettingsObject<{
  spec: ReturnType<typeof authenticationIn>;
  status: { link: string };
}>;

const authenticationConfigurations = ({ store, link }: UserDependencies): ExtraResource =>
  zoneSettings(store, {
    plural: 'authenticationconfigurations',
    singular: 'authenticationconfiguration',
    kind: 'AuthenticationConfiguration',
    description:
      "The zone's OIDC providers. `spec.jwt` is the list of that name in Kubernetes' AuthenticationConfiguration, " +
      'each with an optional `signIn`, and `status.link` is where their users sign in. A client secret is never returned.',
    record: authenticationRecord,
    spec: authenticationSpec,
    show: (): Omit<AuthenticationSettings, 'metadata'> => ({
      spec: hideClientSecrets(authenticationIn(store.view)) as AuthenticationSettings['spec'],
      status: { link: link({}) },
    }),
    change: (spec) => {
      for (const [at, authenticator] of spec.jwt.entries()) {
        const mapping = compileClaimMapping(authenticator);
        const isOwn = authenticator.issuer.url === ACCOUNT_ISSUER;
        if (mapping.ok && !isOwn) continue;
        const why = mapping.ok ? "issuer.url is the cluster's own issuer" : mapping.error.message;
        return failed(new SkeinError('invalid', `spec.jwt.${at}.${why}`));
      }
      return withStoredSecrets(spec, authenticationIn(store.view));
    },
  });

export const usersFeature: Feature = {
  recordRules: userRules,
  start: (peer) => {
    const { store, objects, federation } = peer.parts;
    const { clock, random, log } = peer.ports;
    const ports: UserDependencies = {
      store,
      objects: objects.view,
      federation,
      clock,
      random,
      log,
      self: peer.parts.mesh.self,
      authorization: peer.authorization,
      link: (fields) => linkTo(peer, fields),
      endpoints: () => endpointsOf(peer),
      directory: () =>
        zoneDirectory({
          records: store.view,
          status: store.status(),
          members: peer.parts.mesh.members(),
          zones: federation.zones(),
          own: { peer: peer.options.name, zone: peer.options.zone },
        }),
    };
    const stops = [serveUsers(ports), keepUsers(ports, peer.parts.system.spawn)];
    return {
      resources: [users, invitations, logins, clientCertificates, authenticationConfigurations].map(
        (resource) => resource(ports),
      ),
      prepareStop: () => stops.forEach((stop) => stop()),
    };
  },
};

/** The parts of the API server that authenticate this feature's users. */
export function userAuthentication({
  ports: { clock, api },
  parts: { store, federation, mesh },
}: RunningPeer): Pick<ApiOptions, 'credentials' | 'oidc' | 'signIn'> {
  const oidc = api.openOidcProvider && createOidcAuthenticators(store.view, api.openOidcProvider);
  return {
    credentials: createCredentialChecks({ store, clock, federation }),
    oidc,
    signIn: createSignIn({
      authority: () => authorityIn(store.view),
      oidc,
      handOver: createHandOver({ store, clock, mesh }),
    }),
  };
}

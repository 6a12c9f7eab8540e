// The public interface of the mesh for the other folders.

export type { AddressBook } from './links/address-book.ts';
export { createMesh } from './create-mesh.ts';
export type { CountingMesh } from './create-mesh.ts';
export type { FindMember } from './links/found-member.ts';
export { DIAL_REASON } from './links/dial-reason.ts';
export {
  generateSigningKey,
  sha256,
  signEd25519,
  verifyEd25519,
} from './identity/ed25519-signer.ts';
export { createPeerSigner } from './identity/ed25519-peer-signer.ts';
export { createFileAddressBook } from './links/file-address-book.ts';
export { generateIdentity, loadIdentity } from './identity/file-identity.ts';
export type { Identity } from './identity/identity.ts';
export { parseHostPort } from './libp2p/multiaddrs.ts';
export { withoutWildcards } from './links/wildcard.ts';
export { askIdentity } from './libp2p/ask-identity.ts';
export { askMembership } from './libp2p/ask-membership.ts';
export { joinCluster } from './libp2p/join-cluster.ts';
export type { Joined } from './libp2p/join-cluster.ts';
export type { MemberVerdict } from './libp2p/member-handshake.ts';
export { createLibp2pTransport } from './libp2p/libp2p-transport.ts';
export { federateZone } from './libp2p/federate-zone.ts';
export { federationRequest } from './identity/federation-request.ts';
export type { FederationGrant, FederationJoinRequest } from './identity/federation-request.ts';
export { joinRequest } from './identity/join-request.ts';
export { isJoinProven, isFederationProven, proveJoin, tokenKey } from './identity/join-proof.ts';
export { LABELS_LIMIT, TAINTS_LIMIT, UNREADY_LIMIT } from './facts/fact-values.ts';
export type {
  JoinGrant,
  JoinRequest,
  MembershipAuthority,
  Renewal,
  RenewalRequest,
  MembershipState,
} from './identity/membership-authority.ts';
export {
  checkCertificate,
  issueCertificate,
  readCertificate,
  readUnproven,
} from './identity/membership-certificate.ts';
export type { Member, MemberEvent, MemberStatus, Mesh, NodeFacts } from './mesh.ts';
export type { PeerSigner } from './identity/peer-signer.ts';
export { writePrivateFile } from './identity/private-file.ts';
export { generateSealingKey, seal, sealingKeyFrom, unseal } from './identity/sealed-box.ts';
export type { SealingKey } from './identity/sealed-box.ts';
export { MESH_TIMINGS } from './timing.ts';
export type { MeshTiming } from './timing.ts';
export { authorityHash, formatToken, parseToken } from './identity/token.ts';
export type { AuthorityKeys, Token } from './identity/token.ts';
export { generateToken } from './identity/token-generator.ts';
export { DATAGRAM_LIMIT_BYTES } from './transport.ts';
export type {
  Lane,
  LinkChange,
  LinkReport,
  PeerId,
  Transport,
  TransportHandlers,
} from './transport.ts';
export { createFederationLinks } from './federation/create-federation.ts';
export type { FederationAddressing } from './federation/create-federation.ts';
export type {
  RemoteHandlers,
  RemoteLink,
  RemoteTransport,
  KnownZone,
} from './federation/remote-transport.ts';
export { PASS_LIFETIME_MS } from './federation/remote-verification.ts';
export { joinStreams, passOnClose } from './federation/joined-streams.ts';
export { respondToZone, requestFromZone, openMessageStream } from './federation/message-stream.ts';
export type { MessageStream } from './federation/message-stream.ts';
export type {
  FederationLinks,
  FederationService,
  PublicEndpoint,
  ZoneStatusReport,
  ZoneObservation,
} from './federation/federation.ts';
export { isPodLink } from './links/own-addresses.ts';
export { ENDPOINTS_LIMIT, PUBLIC_ADDRESSES_LIMIT } from './federation/status-values.ts';
export { FEDERATION_SERVICES } from './federation/federation.ts';
export { ownZoneReport } from './federation/own-status.ts';
export type { OwnState } from './federation/own-status.ts';
export { standaloneLinks } from './federation/standalone.ts';
export { formatHostPort, type HostPort } from './links/host-port.ts';

// What programs may import from the package as `skein/dist/mesh/index.js`. These names stay in every later release.

import { NEWEST_LEVEL } from '../../consensus/index.ts';

export {
  askMembership,
  authorityHash,
  checkCertificate,
  createFileAddressBook,
  createLibp2pTransport,
  createMemoryAddressBook,
  createMesh,
  createPeerSigner,
  DATAGRAM_LIMIT_BYTES,
  DIAL_REASON,
  formatToken,
  generateIdentity,
  generateSealingKey,
  generateSigningKey,
  generateToken,
  isJoinProven,
  issueCertificate,
  joinCluster,
  LABELS_LIMIT,
  loadIdentity,
  MESH_TIMINGS,
  parseHostPort,
  parseToken,
  proveJoin,
  readCertificate,
  seal,
  sha256,
  signEd25519,
  TAINTS_LIMIT,
  tokenKey,
  UNREADY_LIMIT,
  unseal,
  verifyEd25519,
  writePrivateFile,
} from '../../mesh/index.ts';

/**
 * The value that a peer of this release publishes in the fact `protocol`; see actors/objects/supported-level.ts.
 */
export const MESH_PROTOCOL = NEWEST_LEVEL + 1;

// The package keeps every name that a release has exported. Add new names here; never remove one.

import assert from 'node:assert/strict';

const RELEASED: Readonly<Record<string, string>> = {
  actors: `hostPeer summarizeState`,
  consensus: `forgetReplicasOf formatEpoch isFenced maxOperations nodeDisk openZoneLog prefixEnd
    recoverLog rejoinLog surveyLog`,
  mesh: `askMembership authorityHash checkCertificate createFileAddressBook createLibp2pTransport
    createMemoryAddressBook createMesh createPeerSigner DATAGRAM_LIMIT_BYTES DIAL_REASON
    formatToken generateIdentity generateSealingKey generateSigningKey generateToken
    isJoinProven issueCertificate joinCluster LABELS_LIMIT loadIdentity MESH_PROTOCOL
    MESH_TIMINGS parseHostPort parseToken proveJoin readCertificate seal sha256 signEd25519
    TAINTS_LIMIT tokenKey UNREADY_LIMIT unseal verifyEd25519 writePrivateFile`,
  runtime: `abortWithin assert asSkeinError createActorSystem createImmediateDispatcher
    createRingLogger createSeededRandom createSimulation createSingleFlight createStreamLogger
    createSystemClock createSystemRandom extendMsgpack failed formatAddress ok pack
    packagePath packr parseAddress pick randomHex randomUuid shuffled SkeinError unpack
    unreachable wait`,
};

describe('the entry points of the package', () => {
  for (const [folder, names] of Object.entries(RELEASED))
    it(`export every released name of ${folder}`, async () => {
      const exported = (await import(`skein/dist/${folder}/index.js`)) as Record<string, unknown>;
      assert.deepEqual(
        names.split(/\s+/).filter((name) => exported[name] === undefined),
        [],
      );
    });
});

// The allow-list of adapters: the only files that may do I/O or otherwise touch the outside world.

/** Paths from the project's root; one that ends in `/` is a folder that is an adapter as a whole. */
export const adapters: readonly string[] = [
  // The machine's clock, randomness and event loop.
  'runtime/abort-within.ts',
  'runtime/heap-growth.ts',
  'runtime/immediate-dispatcher.ts',
  'runtime/immediate-macrotask.ts',
  'runtime/package-files.ts',
  'runtime/system-clock.ts',
  'runtime/system-random.ts',
  // Files, HTTP requests and programs, for other adapters.
  'runtime/atomic-file.ts',
  'runtime/external-http.ts',
  'runtime/http-client.ts',
  'runtime/system-trust.ts',
  'runtime/process-list.ts',
  'runtime/run-program.ts',
  // The executable and the power of the machine.
  'actors/node/upgrade/system-maintenance.ts',
  // Keys and files of the mesh.
  'mesh/datagram/datagram-cipher.ts',
  'mesh/datagram/udp-datagram-socket.ts',
  'mesh/dedicated/dedicated-socket.ts',
  'mesh/dedicated/tls-channel.ts',
  'mesh/identity/ed25519-signer.ts',
  'mesh/links/file-address-book.ts',
  'mesh/identity/file-identity.ts',
  'mesh/identity/private-file.ts',
  'mesh/identity/sealed-box.ts',
  'mesh/identity/token-generator.ts',
  // The only use of libp2p.
  'mesh/libp2p/',
  // The Raft log's disk.
  'consensus/log/node-directory-lock.ts',
  'consensus/log/node-disk.ts',
  // Certificates, and the files a peer keeps of its membership.
  'actors/objects/pki/x509-library.ts',
  'actors/zone/pki/file-credentials.ts',
  'actors/zone/pki/file-kubeconfig.ts',
  'actors/zone/pki/x509-authority.ts',
  // External certificate authorities (ACME).
  'actors/zone/ingress/acme/acme-session.ts',
  'actors/zone/ingress/acme/https-acme-client.ts',
  // Probes of the kernels of unreachable peers.
  'actors/zone/replication/node-lifecycle/tcp-kernel-probe.ts',
  // Identity providers.
  'actors/api/users/oidc/https-provider.ts',
  // Receivers of alerts.
  'actors/zone/health/proxy-request.ts',
  'actors/zone/health/receivers/send-notification.ts',
  // The encryption of backups.
  'actors/zone/backup/backup-cipher.ts',
  'actors/zone/backup/destinations/',
  // Sealed Secrets.
  'actors/objects/store/sealing/secret-cipher.ts',
  // Audit sinks.
  'actors/api/audit/sinks/',
  // Web servers of the cluster, over the mesh.
  'actors/objects/routing/services/service-client.ts',
  // Webhooks outside the cluster.
  'actors/admission/webhooks/url-client.ts',
  // HTTPS and WebSockets.
  'actors/api/http/',
  // The priority of the peer's process and of its children.
  'actors/objects/containers/processes/',
  // Pods as processes of this machine, and the keepers that outlive a peer.
  'actors/node/containers/keeper/',
  'actors/node/containers/process/',
  // Volumes of pods on this machine's disk.
  'actors/node/containers/volumes/disk/',
  'actors/node/containers/volumes/node-pod-keys.ts',
  'actors/node/containers/static/static-pod-directory.ts',
  // Pods as containers of an engine, and what fences them.
  'actors/node/containers/cri/',
  // Image transfer: files, registries, and the image server for this machine's engine.
  'actors/node/images/credential-plugins.ts',
  'actors/node/images/disk-blob-files.ts',
  'actors/node/images/disk-loaded-blobs.ts',
  'actors/node/images/https-registries.ts',
  'actors/node/images/loopback-image-server.ts',
  'actors/node/images/registry-session.ts',
  // What was prepared on this machine for its pods.
  'actors/node/containers/machine-records-file.ts',
  // Device plugins, reached through their sockets.
  'actors/node/containers/devices/extended/plugin-connection.ts',
  'actors/node/containers/devices/extended/registration-server.ts',
  'actors/node/containers/devices/plugins/plugin-registry.ts',
  'actors/node/containers/devices/plugins/plugin-socket.ts',
  // Pod log files, their archive, and the log worker that compresses and searches it.
  'actors/objects/logs/inbox-space.ts',
  'actors/objects/logs/log-inbox.ts',
  'actors/objects/logs/rotated-files.ts',
  'actors/node/logs/worker/',
  'actors/node/logs/log-workers.ts',
  'actors/node/logs/replicas/disk/',
  'actors/node/logs/disk-log-archive.ts',
  'actors/node/logs/exports/loki-target.ts',
  // Volume replicas, which back kernel block devices.
  'actors/node/storage/drbd/replica-files.ts',
  'actors/node/storage/drbd/drbd-devices.ts',
  'actors/node/storage/drbd/drbd-requirements.ts',
  // The Btrfs file systems of geo-replicated volumes.
  'actors/node/storage/btrfs/',
  'actors/node/storage/kernel-modules.ts',
  'actors/node/storage/moves/rsync-copier.ts',
  'actors/node/containers/volumes/blocks/',
  // Storage drivers, reached through their sockets, and the directories that they share with a node.
  'actors/node/storage/iscsi/iscsi-records.ts',
  'actors/node/storage/iscsi/iscsi-sessions.ts',
  'actors/node/storage/iscsi/node-iscsi-disks.ts',
  'actors/node/storage/csi/csi-socket.ts',
  'actors/node/storage/csi/shared-directories.ts',
  // Logs, probes, forwarded bytes and capacity of this machine.
  'actors/node/containers/pod/grpc-health.ts',
  'actors/node/containers/pod/http-probe.ts',
  'actors/node/containers/manifest/local-pod-files.ts',
  'actors/node/containers/streams/dial-datagrams.ts',
  'actors/node/containers/streams/local-pod-streams.ts',
  'actors/node/containers/streams/log-reader.ts',
  'actors/node/containers/node-status/memory-cgroups.ts',
  'actors/node/containers/node-status/node-capacity.ts',
  'actors/node/containers/node-status/node-machine-state.ts',
  'actors/node/containers/pod/node-prober.ts',
  // The doctor's survey of the machine.
  'actors/node/health/node-machine-survey.ts',
  // This process's resource usage.
  'actors/node/metrics/telemetry/peer/process-metrics.ts',
  // Machine metrics, and the metrics that pods export.
  'actors/node/metrics/telemetry/exporters/measure-machine.ts',
  'actors/node/metrics/scrape/http-scrape.ts',
  // Sockets of Services.
  'actors/node/routing/tcp-proxy-listener.ts',
  'actors/node/routing/udp-proxy-listener.ts',
  'actors/node/routing/ip-service-range.ts',
  'actors/node/routing/networks/machine-networks.ts',
  'actors/node/routing/nftables/nftables-support.ts',
  'actors/node/routing/networks/lan-address-announcer.ts',
  'actors/node/routing/nftables/nft-process.ts',
  'actors/node/routing/dns/node-dns-sockets.ts',
  'actors/node/global-dns/host-name-server.ts',
  'actors/node/global-dns/main.ts',
  // The network of pods.
  'actors/node/routing/pod-network/shell-network-links.ts',
  'actors/node/routing/pod-network/udp-frame-socket.ts',
  'actors/node/routing/pod-network/udp-path-probes.ts',
  // The ingress proxy.
  'actors/node/ingress/haproxy/',
  // Stored state from earlier runs, such as how pods are run on this machine.
  'actors/peer/host/crash-record.ts',
  'actors/peer/host/watchdog/main.ts',
  'actors/peer/host/watchdog/watchdog.ts',
  'actors/peer/host/adapters/containers-adapters.ts',
  // What a peer asks of its machine when it starts.
  'actors/peer/host/adapters/logs-adapters.ts',
  'actors/peer/host/data-check.ts',
  'actors/peer/host/host-machine.ts',
  'actors/peer/host/addresses/address-tracker.ts',
  'actors/peer/host/addresses/machine-network.ts',
  'cli/client/peer-servers.ts',
  'actors/peer/host/adapters/metrics-adapters.ts',
  'actors/peer/host/adapters/probe-adapters.ts',
  'actors/peer/host/adapters/ingress-adapters.ts',
  'actors/peer/host/restore/restore.ts',
  'actors/peer/host/host-removal.ts',
  'actors/peer/host/adapters/storage-adapters.ts',
  'actors/peer/host/stored-peer.ts',
  'actors/peer/host/system-shutdown.ts',
];

// Planted bugs for the table of irreversible steps in docs/concepts/safety.md: each removes one guard of a row.

/** Paths have no extension. The edit replaces the first occurrence in the compiled module. The test is below tests/. */
export type PlantedBug = readonly [module: string, from: string, to: string, test: string];

/** By the first column of the table. */
// prettier-ignore
export const PLANTED_BUGS: Readonly<Record<string, readonly PlantedBug[]>> = {
  'a pod of an unreachable node is deleted': [
    ['actors/zone/replication/node-lifecycle/pod-fate', 'silence.seconds >= deleteAfterSeconds', 'true', 'actors/zone/replication/node-lifecycle'],
    ['actors/zone/replication/node-lifecycle/node-silence', 'localVolumesOf(view, pod).length > 0', 'false', 'actors/zone/replication/node-lifecycle'],
    ['actors/zone/replication/node-lifecycle/silence-actor', '60_000 / policy.nodesPerMinute', '0', 'actors/zone/replication/node-lifecycle'],
  ],
  'a pod of a live node is evicted': [
    ['actors/zone/replication/node-lifecycle/pod-fate', 'dueInMs <= 0', 'others.length > 0', 'actors/zone/replication/taints'],
  ],
  'a replacement is deleted': [
    ['actors/zone/replication/node-lifecycle/pod-fate', 'isSuperseded(pod) && !isPodReady(pod)', 'false', 'actors/zone/replication/node-lifecycle'],
  ],
  'an original is deleted': [
    ['actors/zone/replication/replica-set/replacements', 'Number(isReplacement(a)) - Number(isReplacement(b))', 'Number(isReplacement(b)) - Number(isReplacement(a))', 'actors/zone/replication/node-lifecycle'],
  ],
  'a single writer is stopped': [
    ['actors/node/containers/fencing/writer-lease', 'ttlMs * (1 - DRIFT)', 'ttlMs * 2', 'actors/node/containers/fencing/fence-actor'],
  ],
  'all pods of a machine are stopped until its next boot': [
    ['actors/peer/host/system-shutdown', "=== 'stopping'", "!== 'running'", 'actors/peer/host/system-shutdown'],
  ],
  'a pod with a geo-replicated claim is deleted': [
    ['actors/zone/federation/writers/volume-plan', "pod.status?.phase === 'Pending'", 'true', 'actors/zone/federation/writers/volume-plan'],
    ['actors/zone/federation/writers/volume-plan', 'replicatedClaim(primary, name))', 'true)', 'actors/zone/federation/writers/volume-plan'],
    ['actors/zone/federation/writers/volume-plan', '.some(isDropped)', '.length > 0', 'actors/zone/federation/writers/volume-plan'],
    ['actors/zone/federation/writers/volume-plan', 'isWritingZone(records, primary)', 'false', 'actors/zone/federation/writers/volume-plan'],
  ],
  'a standby zone takes over': [
    ['actors/zone/federation/writers/takeover-plan', '<= automatic.maxDataLossMs', '<= Infinity', 'actors/zone/federation/writers/takeover-plan'],
    ['actors/zone/federation/writers/takeover-plan', 'finalAt === move.stoppedAt', 'finalAt !== undefined', 'actors/zone/federation/writers/takeover-plan'],
    ['actors/zone/federation/writers/takeover-plan', 'return UNKNOWN_SINCE_MS', 'return seen.askedMs', 'actors/zone/federation/writers/takeover-plan'],
    ['actors/zone/federation/charter/takeover-rule', 'grantedAt > freeAt', 'false', 'actors/zone/federation/charter/vote'],
  ],
  'a standby zone takes over without a claim': [
    ['actors/zone/federation/writers/takeover-plan', "claim.isNew === true || phaseOf(primary) === 'forced'", 'true', 'actors/zone/federation/writers/takeover-plan'],
    ['actors/zone/federation/writers/takeover-plan', '!present.has(id)', 'true', 'actors/zone/federation/writers/takeover-plan'],
  ],
  'geo-replicated volumes move back': [
    ['actors/zone/federation/writers/primary-plan', 'facts.isStranded === true', 'true', 'actors/zone/federation/writers/primary-plan'],
    ['actors/zone/federation/writers/primary-plan', 'isReturn !== true', 'true', 'actors/zone/federation/writers/primary-plan'],
  ],
  'the pods of a claim are deleted for a [volume move](../guides/volume-moves.md)': [
    ['actors/zone/storage/moves/move-plan', '|| !isCopied', '', 'actors/zone/storage/move-plan'],
    ['actors/zone/storage/moves/move-plan', 'restartObstacle(users) ??', '', 'actors/zone/storage/move-plan'],
    ['actors/zone/storage/moves/move-plan', 'obstacle !== undefined', 'false', 'actors/zone/storage/move-plan'],
  ],
  'a single writer of an unreachable node is deleted': [
    ['actors/zone/replication/node-lifecycle/fence-certainty', "? 'lease' :", "? 'ended' :", 'actors/zone/replication/node-lifecycle'],
    ['actors/zone/replication/node-lifecycle/eviction-controller', 'reliesOnLease ?', 'false ?', 'actors/zone/replication/node-lifecycle'],
  ],
  'a container is restarted': [
    ['actors/node/containers/pod/probe-state', 'probe.failureThreshold ?? 3', '1', 'actors/node/containers/pure-parts'],
  ],
  'a pod is evicted by its node': [
    ['actors/node/containers/pressure/thresholds', 'reading.available >= wanted', 'false', 'actors/node/containers/pressure/thresholds'],
    ['actors/node/containers/pressure/storage-limits', 'isLimited && used > most', 'isLimited', 'actors/node/containers/pressure/eviction-order'],
  ],
  'the kernel kills a container': [
    ['actors/node/containers/node-status/memory-reservation', 'return fits ?', 'return true ?', 'actors/node/containers/memory-reservation'],
  ],
  'a pod is rejected by its node': [
    ['actors/node/containers/pod-admission', 'isPromised || hasStarted', 'isPromised', 'actors/node/containers/pod-admission'],
    ['actors/node/containers/pod-admission', 'isPromised || hasStarted', 'hasStarted', 'actors/node/containers/pod-admission'],
  ],
  'a pod is preempted': [
    ['actors/zone/scheduling/nomination', 'firmnessOf(one) < rankOf(pod)', 'true', 'actors/zone/scheduling/preemption'],
  ],
  'a pod is moved': [
    ['actors/zone/scheduling/rebalance/movable', "checkBudget(view, pod).type === 'allowed'", 'true', 'actors/zone/scheduling/rebalance/movable'],
  ],
  'a replica moves to another zone': [
    ['actors/zone/federation/distribution/zone-rebalancing', '(status?.disruptionsAllowed ?? 0) > 0', 'true', 'actors/zone/federation/distribution/zone-rebalancing'],
  ],
  'a rollout stops old pods': [
    ['actors/zone/replication/deployment/rolling-update', 'budget.desired - budget.maxUnavailable', '0', 'actors/zone/replication/rolling-update'],
  ],
  'a temporary pod or Lease is deleted': [
    ['actors/zone/replication/garbage-collection/temporary-collector', '|| !isTemporary(object)', '', 'actors/zone/replication/garbage-collection/temporary-collector'],
  ],
  'a running Job is deleted': [
    ['actors/zone/replication/cron-job/cron-job-controller', '&& restartCount === 0', '', 'actors/zone/replication/cron-job/cron-job-controller'],
    ['actors/zone/replication/cron-job/cron-job-controller', "concurrencyPolicy === 'Replace' &&", '', 'actors/zone/replication/cron-job/cron-job-controller'],
  ],
  'replicas stop in a zone': [
    ['actors/objects/federation/local-replicas', 'replicas - availableIn(zone)', '0', 'actors/objects/federation/local-replicas'],
  ],
  'a pod that a starting peer finds is stopped': [
    ['actors/node/containers/containers-actor', 'state.store.barrier(BARRIER_TIMEOUT_MS)', 'Promise.resolve({ ok: true })', 'actors/node/containers/containers-actor'],
  ],
  'all pods of a machine are stopped': [
    ['actors/peer/peer', 'endPods && access', 'access', 'simulation/restarts'],
    ['actors/peer/host/peer-end', 'isOver: false', 'isOver: true', 'actors/peer/host/peer-end'],
    ['actors/peer/host/adapters/containers-adapters', 'isSame && choice.drivers.includes(name)', 'false', 'actors/peer/host/adapters/containers-adapters'],
  ],
  'the Ingress proxy stops': [
    ['actors/node/ingress/ingress-actor', 'state.routes.doors.length === 0', 'true', 'actors/node/ingress/ingress-actor'],
  ],
  "a pod's `emptyDir` and Secret files are deleted": [
    ['actors/node/containers/volumes/node-volumes', 'state?.running === undefined', 'true', 'actors/node/containers/volumes/node-volumes'],
  ],
  'a local or replicated volume is deleted': [
    ['actors/node/storage/local/local-provisioning', 'isKeptBy(volume, claim) ||', '', 'actors/node/storage/local/local-provisioning'],
    ['actors/node/storage/local/local-provisioning', "persistentVolumeReclaimPolicy !== 'Delete'", "persistentVolumeReclaimPolicy === ''", 'actors/node/storage/local/local-provisioning'],
    ['actors/zone/storage/claim-reconciliation', 'if (isUsed)', 'if (false)', 'actors/zone/storage/storage'],
    ['actors/zone/storage/replicated/volume-maintenance', 'isBeingCopied(records, name)', 'false', 'actors/zone/storage/cloned-volumes'],
  ],
  'a removed volume skips the trash': [
    ['actors/node/containers/volumes/disk/trash-directory', 'origin?.details?.isEphemeral === true', 'true', 'actors/node/storage/trash/trash-directory'],
  ],
  'a deleted volume leaves the trash': [
    ['actors/node/storage/trash/trash-plan', 'keptMs >= keepSeconds * 1_000', 'true', 'actors/node/storage/trash/node-trash'],
    ['actors/node/storage/trash/node-trash', 'if (!isShort(unwrap(await disk.space()), neededBytes))', 'if (false)', 'actors/node/storage/trash/node-trash'],
    ['actors/node/storage/trash/trash-plan', 'neededBytes <= space.availableBytes + trashBytes', 'true', 'actors/node/storage/trash/node-trash'],
    ['actors/node/storage/trash/node-trash', 'volume === undefined ||', 'true ||', 'actors/node/storage/trash/node-trash'],
    ['actors/api/authorization/authorizer', '...TRASH_RESOURCES,', '', 'actors/resources/storage/trash-resources'],
    ['actors/resources/storage/trash-access', '&& mayUse(request, one)', '', 'actors/resources/storage/trash-resources'],
  ],
  'a claim gets the data of a deleted volume': [
    ['actors/resources/storage/undelete-request', 'reserved !== undefined', 'false', 'actors/resources/storage/undelete-request'],
    ['actors/node/containers/volumes/disk/trash-directory', 'if (await exists(path))', 'if (false)', 'actors/node/storage/trash/trash-directory'],
    ['cli/storage/undeletion-plan', 'if (trash.unknown.length > 0)', 'if (false)', 'cli/storage/undeletion-plan'],
  ],
  'a geo-replicated volume is released in a zone that never bound it': [
    ['actors/objects/federation/deletion-records', '.includes(uid)', '.length > 0', 'actors/zone/federation/writers/volume-plan'],
  ],
  'a claim gets another volume': [
    ['actors/zone/storage/moves/move-plan', 'running.length === 0', 'true', 'actors/zone/storage/move-plan'],
    ['actors/zone/storage/moves/move-plan', "facts.progress?.state === 'verified'", 'true', 'actors/zone/storage/move-plan'],
    ['actors/zone/storage/moves/move-plan', 'switchRest(facts) ??', '', 'actors/zone/storage/move-plan'],
    ['actors/node/storage/moves/move-source', 'isFinal && (', 'false && (', 'actors/node/storage/moves/move-source'],
  ],
  'a moved claim gets its old volume back': [
    ['actors/zone/storage/moves/move-plan', '&& !hasWriter', '', 'actors/zone/storage/move-plan'],
    ['actors/zone/storage/moves/move-plan', 'waitedMs >= SCHEDULING_TIMEOUT_MS', 'true', 'actors/zone/storage/move-plan'],
  ],
  'the copy of a volume move is deleted': [
    ['actors/zone/storage/moves/move-plan', 'move.isCancelled === true', 'true', 'actors/zone/storage/move-plan'],
    ['actors/zone/storage/moves/move-plan', "if (phase === 'starting')", "if (phase === 'starting' && !move.isCancelled)", 'actors/zone/storage/move-plan'],
  ],
  'a geo-replicated claim starts empty after a failover': [
    ['actors/node/storage/geo/geo-access', '&& !isAccepted', '&& false', 'actors/node/storage/geo/geo-access'],
  ],
  'a volume replica is dropped': [
    ['actors/zone/storage/replicated/replica-replacement', 'lost.inMs > 0', 'false', 'actors/zone/storage/replica-replacement'],
    ['actors/zone/storage/replicated/replica-replacement', 'hasLeftZone(view, records, node)', 'true', 'actors/zone/storage/replica-replacement'],
    ['actors/zone/storage/replicated/replica-replacement', '&& isKept', '', 'actors/zone/storage/replica-replacement'],
  ],
  'a standby volume is deleted': [
    ['actors/objects/node-member', 'records.get(nameKey(node)) === undefined', 'true', 'actors/zone/federation/writers/volume-plan'],
    ['actors/zone/federation/writers/volume-plan', 'reachable.includes(zone)', 'true', 'actors/zone/federation/writers/volume-plan'],
    ['actors/zone/federation/writers/volume-plan', 'terms.length === 0', 'terms.length >= 0', 'actors/zone/federation/writers/volume-plan'],
  ],
  'a claim is deleted with a standby volume': [
    ['actors/zone/storage/standby-release', '!isShared', 'true', 'actors/zone/storage/standby-release'],
  ],
  "a former primary zone deletes its StatefulSet's claim": [
    ['actors/zone/federation/writers/outdated-claims', 'return isEnded &&', 'return', 'actors/zone/federation/writers/outdated-claims'],
    ['actors/zone/federation/writers/outdated-claims', "!isMirrorable('PersistentVolumeClaim', claim)", 'true', 'actors/zone/federation/writers/outdated-claims'],
  ],
  "a standby's file is deleted on its former node": [
    ['actors/zone/federation/writers/volume-plan', 'status?.synced !== undefined', 'true', 'actors/zone/federation/writers/volume-plan'],
    ['actors/node/storage/local/local-provisioning', '[VACATED_NODE] === node', "[VACATED_NODE] !== ''", 'actors/node/storage/local/local-provisioning'],
  ],
  'a standby deletes a snapshot': [
    ['actors/node/storage/geo/standby-volume', 'unwrap(received);', '', 'actors/node/storage/geo/volume-loop'],
  ],
  'a primary deletes snapshots': [
    ['actors/node/storage/geo/primary-volume', '!needed.includes(one)', 'true', 'actors/node/storage/geo/volume-loop'],
    ['actors/node/storage/geo/space-guard', 'free >= BACKUPS_GO_BELOW', 'false', 'simulation/geo-volumes'],
  ],
  "a former primary's files are deleted": [
    ['actors/node/storage/geo/volume-loop', 'await rescue(deps, volume, term)', 'true', 'actors/node/storage/geo/volume-loop'],
  ],
  "a Compose project's volume is deleted": [
    ['cli/compose/deploy/plan', '&& !deletesVolumes', '&& false', 'cli/compose/deploy'],
    ['cli/compose/deploy/undeploy-project', 'keepsVolumes && isClaim(object)', 'false', 'cli/compose/deploy'],
  ],
  'a folder is copied into a volume': [
    ['cli/storage/archive-sources', 'writer !== undefined', 'false', 'cli/storage/volume-transfer'],
  ],
  "a container with the files of an image's `VOLUME` is replaced": [
    ['cli/compose/translate/anonymous-volumes', "update === 'incidental'", 'false', 'cli/compose/anonymous-volumes'],
  ],
  'a finished Compose task runs again': [
    ['cli/compose/deploy/doubtful-restarts', 'restarts.length === 0', 'true', 'cli/compose/service-inputs'],
    ['cli/compose/translate/translate', 'one.input === input', 'false', 'cli/compose/service-inputs'],
  ],
  'a Compose project is stopped from another folder': [
    ['cli/compose/deploy/checks', 'others.length === 0', 'true', 'cli/compose/versions'],
  ],
  "a StatefulSet's claim is deleted": [
    ['actors/zone/replication/stateful-set/set-claims', "whenScaled === 'Delete'", 'true', 'actors/zone/replication/stateful-set'],
    ['actors/zone/replication/stateful-set/set-claims', "whenDeleted === 'Delete'", 'true', 'actors/zone/replication/stateful-set'],
  ],
  "a VolumeSnapshot's data is deleted": [
    ['actors/zone/storage/snapshots/snapshot-controller', "content.spec.deletionPolicy === 'Delete'", 'true', 'actors/zone/storage/snapshots'],
  ],
  'a CSI volume is detached': [
    ['actors/zone/storage/attachments/attachment-controller', 'isCutOff(view, volume, node)', 'true', 'actors/zone/storage/drivers'],
  ],
  'a device is formatted': [
    ['actors/node/containers/volumes/disk/device-format', '[signatureOf, signatureAtStart]', '[signatureOf]', 'actors/node/containers/volumes/device-format'],
    ['actors/node/containers/volumes/disk/device-format', '=== NOTHING_FOUND', '!== 0', 'actors/node/containers/volumes/device-format'],
  ],
  'owners and modes in a claim are changed': [
    ['actors/node/containers/volumes/disk/ownership', '(await lstat(path)).uid === uid', 'false', 'actors/node/containers/volumes/ownership'],
    ['actors/node/containers/volumes/disk/ownership', "depth === 'if-root-differs'", 'false', 'actors/node/containers/volumes/ownership'],
  ],
  'dependents are deleted': [
    ['actors/zone/replication/garbage-collection/owner-collector', 'left.length === 0', 'true', 'actors/zone/replication/garbage-collection'],
    ['actors/zone/replication/garbage-collection/owner-collector', "? 'unknown' :", "? 'gone' :", 'actors/zone/replication/garbage-collection'],
  ],
  'the objects of a namespace are deleted': [
    ['actors/zone/replication/garbage-collection/namespace-collector', 'namespace?.metadata.deletionTimestamp === undefined)', 'namespace === undefined)', 'actors/zone/replication/garbage-collection'],
  ],
  "a ServiceAccount's token Secret is deleted": [
    ['actors/zone/pki/token-secrets/token-secret-step', 'isOwn && issued', 'issued', 'actors/zone/pki/token-secrets'],
  ],
  'a mirrored object is deleted or replaced': [
    ['actors/zone/federation/mirroring/missing-objects', 'isRecorded || isEnding(mirror.object)', 'true', 'actors/zone/federation/mirroring/subscriber'],
    ['actors/zone/federation/mirroring/mirror-step', '&& change.cause !== undefined', '', 'actors/zone/federation/mirroring/subscriber'],
    ['actors/objects/federation/deletion-records', 'CASCADING_DUTIES.includes(behalf.duty)', 'true', 'actors/zone/federation/mirroring/missing-objects'],
  ],
  "a zone's own namespace becomes a mirror": [
    ['actors/objects/federation/private-namespaces', '!isOffered(records, spread, stored)', 'false', 'actors/zone/federation/mirroring/private-namespaces'],
    ['actors/zone/federation/mirroring/security-floor', 'floor === undefined', 'true', 'actors/zone/federation/mirroring/private-namespaces'],
  ],
  "a former home zone's deletion is replayed": [
    ['actors/zone/federation/mirroring/unreplicated-writes', ' && isRecorded(kv)', '', 'actors/zone/federation/mirroring/unreplicated-writes'],
  ],
  'a spread ends': [
    ['actors/zone/federation/mirroring/spreading', 'originalsReport.read(records, zone, namespace) !== undefined ||', '', 'actors/zone/federation/mirroring/spreading'],
    ['actors/zone/federation/mirroring/spreading', 'shared.writers === undefined', 'true', 'actors/zone/federation/mirroring/spreading'],
    ['actors/zone/federation/writers/primary-plan', 'isSelfContained(facts, known)', 'true', 'actors/zone/federation/writers/primary-plan'],
  ],
  'mirrored objects are rolled back': [
    ['actors/zone/federation/mirroring/subscriber', 'altered.length > 0', 'false', 'actors/zone/federation/mirroring/restored-home'],
  ],
  'a zone deletes its mirrors of a namespace': [
    ['actors/zone/federation/mirroring/spreading', 'zone === shared.writers?.move?.to ||', '', 'actors/zone/federation/mirroring/spreading'],
    ['actors/zone/federation/mirroring/mirror-removal', '|| hasData', '', 'actors/zone/federation/mirroring/mirror-removal'],
    ['actors/zone/federation/mirroring/spreading', 'runsIn(records, zone, namespace) ||', '', 'actors/zone/federation/mirroring/spreading'],
  ],
  'finished pods and Jobs are deleted': [
    ['actors/zone/replication/garbage-collection/finished-pod-collector', 'createdMs(a) - createdMs(b)', 'createdMs(b) - createdMs(a)', 'actors/zone/replication/garbage-collection'],
    ['actors/zone/replication/cron-job/finished-runs', '- limits[type]', '', 'actors/zone/replication/cron-job/cron-job-controller'],
  ],
  'an Event is deleted': [
    ['actors/zone/replication/garbage-collection/event-collector', 'view.eventBytes() > limitBytes * KEPT_PART', 'true', 'actors/zone/replication/event-collector'],
  ],
  'pod logs are deleted': [
    ['actors/node/logs/budget', 'total -= sizeOf(segment);', '', 'actors/node/logs/budget'],
  ],
  'a directory in `/var/log/pods` is deleted': [
    ['actors/node/containers/cri/var-log', '&& !kept.includes(own)', '', 'actors/node/containers/var-log'],
  ],
  'an image is deleted': [
    ['actors/node/containers/pressure/image-collection', '!needed.has(image.id)', 'true', 'actors/node/containers/pressure/thresholds'],
  ],
  'a scheduled backup is deleted': [
    ['actors/zone/backup/backup-retention', '.slice(-keep).map', '.slice(-1).map', 'actors/zone/backup/backup-retention'],
    ['actors/zone/backup/backup-retention', 'file.startsWith(PARENT_PREFIX)', 'false', 'actors/zone/backup/backup-retention'],
    ['actors/zone/backup/backup-retention', '&& !files.has(TORN_PREFIX + file)', '', 'actors/zone/backup/backup-retention'],
    ['actors/zone/backup/backup-retention', 'for (const file of claims)', 'for (const file of [])', 'actors/zone/backup/backup-retention'],
    ['actors/zone/backup/backup-retention', '.sort().slice(-keep)', '.slice(0, 0)', 'actors/zone/backup/backup-retention'],
    ['actors/zone/backup/backup-series', 'series?.name ?? cluster', 'cluster', 'actors/zone/backup/backup-series'],
  ],
  'a machine or a zone goes with a loaded image': [
    ['actors/peer/leaving', 'message === undefined || leavesData', 'true', 'actors/node/images/image-replicas'],
    ['actors/node/images/image-handover', 'staying.length > 0', 'false', 'actors/node/images/image-replicas'],
    ['cli/images/image-handover', 'status?.message === undefined', 'true', 'cli/peer-commands'],
  ],
  'the files of a loaded image are deleted': [
    ['actors/node/images/disk-loaded-blobs', 'ageMs > TOUCH_INTERVAL_MS', 'false', 'actors/node/images/image-replicas'],
  ],
  'a built image is unloaded': [
    ['cli/compose/deploy/removal', '&& !foreign.includes(JSON.stringify(image))', '', 'cli/compose/versions'],
  ],
  'a running version of a Compose service is deleted': [
    ['cli/compose/deploy/rollout', 'ending.length > 0 || (before === undefined && runsAlone(service.workload))', 'false', 'cli/compose/successors'],
  ],
  'a peer deletes its Raft log': [
    ['actors/peer/light-peers/peer-role', 'if (left)', 'if (true)', 'actors/peer/light-peers/peer-role'],
  ],
  'writes that a survivor lacks are discarded': [
    ['cli/machines/commands/recover', "args.isSet('yes') !== true", 'false', 'cli/recover'],
  ],
  "a pull bypasses containerd's `_default` server": [
    ['actors/node/containers/cri/engine-registries', "toml === undefined || basename(used) !== '_default'", 'toml === undefined', 'actors/node/containers/engine-registries'],
  ],
  'Services avoid a node': [
    ['actors/node/routing/endpoint-health', "member.status === 'alive'", 'true', 'actors/node/routing/route-table'],
  ],
  'Services avoid a pod': [
    ['actors/node/routing/route-table', 'conditions?.ready !== false', 'true', 'actors/node/routing/route-table'],
  ],
  'connections go to another zone': [
    ['actors/node/routing/forwarder', 'here !== undefined || route', 'route', 'actors/node/routing/federation/remote-zones'],
  ],
  'a UDP flow between zones is ended': [
    ['actors/node/routing/federation/datagram-flows', 'nowMs - usedMs >= FLOW_IDLE_TIMEOUT_MS', 'true', 'actors/node/routing/federation/zone-services'],
  ],
  'connections to a pod are reset': [
    ['actors/node/routing/pod-network/lost-machines', 'loss.isUp === false', 'true', 'actors/node/routing/pod-network/lost-machines'],
  ],
  'a conntrack entry is deleted': [
    ['actors/node/routing/services/stale-conntrack', '|| targets.has(target)', '', 'actors/node/routing/services/kernel-services'],
  ],
  'a port of a machine is routed to a Service or pod': [
    ['actors/objects/routing/port-table', 'ticketOf(a) - ticketOf(b)', 'ticketOf(b) - ticketOf(a)', 'actors/zone/routing/addressing/port-ownership'],
  ],
  'a load balancer address moves': [
    ['actors/zone/routing/addressing/pool-address-actor', 'if (isLost(state))', 'if (false)', 'actors/zone/routing/addressing/pool-address-actor'],
  ],
  'a name resolves to other addresses for all pods': [
    ['actors/objects/routing/dns-settings', 'behalf.action.resource === DNS_SETTINGS', 'true', 'actors/node/routing/dns/custom-names'],
  ],
  'a host is redirected to HTTPS': [
    ['actors/objects/ingress/host-settings', 'reaches ? first.from', 'true ? first.from', 'actors/objects/ingress/host-claims'],
  ],
  'requests go to a canary, or are redirected to or from `www.`': [
    ['actors/objects/ingress/nginx/canaries', '${owner.namespace} ${host}', '${host}', 'actors/objects/ingress/route-table'],
    ['actors/objects/ingress/nginx/annotations', "flag('from-to-www-redirect')", 'true', 'actors/objects/ingress/route-table'],
  ],
  'an upload or a response is aborted': [
    ['actors/objects/ingress/nginx/traffic-annotations', 'NGINX_BODY_LIMIT_BYTES : 0', 'NGINX_BODY_LIMIT_BYTES : 1', 'actors/objects/ingress/route-table'],
  ],
  'an Ingress answers 503': [
    ['actors/objects/ingress/nginx/annotations', 'missingGuards.length > 0 ?', 'false ?', 'actors/objects/ingress/route-table'],
  ],
  'replicas start for another zone': [
    ['actors/zone/federation/distribution/zone-failover', 'forMs < FAILOVER_AFTER_MS', 'false', 'actors/zone/federation/distribution/zone-failover'],
    ['actors/objects/federation/local-replicas', 'claims !== undefined', 'false', 'actors/objects/federation/local-replicas'],
  ],
  'a home zone moves': [
    ['actors/zone/federation/charter/vote', 'reachable.length > 0', 'false', 'actors/zone/federation/charter/vote'],
  ],
  'a token or certificate is refused': [
    ['actors/objects/users/credentials', 'revokedAtMs === undefined', 'true', 'actors/peer/users/feature'],
    ['actors/objects/users/credentials', '?? revocationIn(view, id, zone)', '', 'actors/peer/users/feature'],
    ['actors/zone/users/user-mirror', "type === 'certificate' &&", 'false &&', 'actors/peer/users/feature'],
    ['actors/api/users/credential-checks', '[`X509=${idOf(hash)}`]', '[]', 'actors/peer/users/feature'],
    ['actors/zone/pki/bearer-token', 'claims.expiresAtMs > nowMs', 'true', 'actors/zone/pki/bearer-token'],
  ],
  'an API token ends early': [
    ['actors/api/users/credential-checks', 'known?.parents', 'undefined', 'actors/peer/users/feature'],
  ],
  'a revocation is forgotten': [
    ['actors/zone/users/user-upkeep', 'DAY_MS : REVOKED_RETENTION_MS', 'DAY_MS : DAY_MS', 'actors/zone/users/user-upkeep'],
    ['actors/zone/users/user-upkeep', 'expiresAtMs + (', '(revokedAtMs ?? expiresAtMs) + (', 'actors/zone/users/user-upkeep'],
  ],
  'a login ends': [
    ['actors/objects/users/credentials', 'idOf(hash) === login.id', 'true', 'actors/peer/users/feature'],
    ['actors/api/users/credential-checks', 'found.login.expiresAtMs <= nowMs', 'false', 'actors/peer/users/feature'],
  ],
  'an invitation is refused': [
    ['actors/objects/users/logins', 'idOf(hash) !== id', 'true', 'actors/peer/users/feature'],
  ],
  'a user is removed': [
    ['actors/zone/users/user-upkeep', '?.metadata.uid !== namespaceUid', ' === undefined', 'actors/zone/users/user-upkeep'],
  ],
  'an open connection is cut, or an accepted write is refused': [
    ['actors/api/users/credential-checks', 'connection.cut()', 'undefined', 'actors/peer/users/feature'],
    ['actors/peer/write-guard', 'whyRevoked(store.view, user) ??', '', 'actors/peer/users/record-rules'],
  ],
  "a ServiceAccount's token is refused": [
    ['actors/api/accounts/account-review', '!isThere(account, serviceaccount)', 'false', 'actors/api/accounts'],
    ['actors/api/accounts/account-review', 'pod !== undefined &&', 'false &&', 'actors/api/accounts'],
    ['actors/api/accounts/account-review', 'node !== undefined &&', 'false &&', 'actors/api/accounts'],
    ['actors/api/accounts/account-review', '!isThere(found, secret) ||', 'found !== undefined &&', 'actors/zone/pki/token-secrets'],
    ['actors/api/accounts/account-review', 'isReplacedIn(found, claims)', 'false', 'actors/zone/pki/token-secrets'],
  ],
  'a join token is refused': [
    ['actors/zone/pki/token-redemption', 'token.revokedAtMs !== undefined', 'false', 'actors/zone/pki/token-redemption'],
    ['actors/zone/pki/token-redemption', 'token.expiresAtMs <= nowMs', 'false', 'actors/zone/pki/token-redemption'],
    ['actors/zone/pki/token-redemption', 'token.usesLeft < 1', 'false', 'actors/zone/pki/token-redemption'],
    ['actors/zone/pki/token-redemption', '!isNewer(found.token, found.peer)', 'false', 'actors/zone/pki/token-redemption'],
  ],
  "a peer's links and its node's certificate are refused": [
    ['actors/zone/pki/membership-lookup', 'endedAtMs === undefined', 'true', 'actors/zone/pki/identity-parts'],
    ['mesh/identity/member-verification', "case 'member':", "case 'member': case 'ended':", 'actors/zone/pki/identity-parts'],
    ['mesh/links/link-changes', '!state.isRevoked(peer)', 'true', 'mesh/links/revocation'],
    ['actors/api/authentication', 'hasEnded?.(certificateUser) === true', 'false', 'actors/api/authentication'],
  ],
  'everything that the old signing keys signed is refused': [
    ['actors/zone/pki/rotation/rotation', "requested === 'finish'", 'true', 'actors/zone/pki/rotation'],
    ['actors/zone/pki/rotation/rotation', "isTaken ? { type: 'end' }", "true ? { type: 'end' }", 'actors/zone/pki/rotation'],
    ['actors/zone/pki/rotation/rotation-leader', '...present, membershipKey, apiAuthority', '...present', 'simulation/authority-rotation'],
  ],
};

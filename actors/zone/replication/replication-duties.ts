// Lists all duties of this folder, for the peer to run.

import { controllerDuty } from '../duties/controller-actor.ts';
import type { DutyDefinition } from '../duties/duty.ts';
import type { Objects } from '../../objects/objects.ts';
import type { UsageCollection } from '../../objects/metrics/node-usage.ts';
import { extensionAccess } from './access/extension-access.ts';
import { roleController } from './access/role-controller.ts';
import { rootCaPublisher } from './access/root-ca-publisher.ts';
import { serviceAccountController } from './access/service-account-controller.ts';
import { runningAsAssigned } from './assigned-work.ts';
import { autoscalerDuty } from './autoscaling/autoscaler-actor.ts';
import type { MetricSourceDependencies } from './autoscaling/target-measurement.ts';
import { cronJobController } from './cron-job/cron-job-controller.ts';
import { daemonSetController } from './daemon-set/daemon-set-controller.ts';
import { definitionController } from './definitions/definition-controller.ts';
import { deploymentController } from './deployment/deployment-controller.ts';
import { claimReleaseController } from './device-claims/claim-release-controller.ts';
import { policyController } from './policies/policy-controller.ts';
import { podClaimController } from './device-claims/pod-claim-controller.ts';
import { disruptionController } from './disruption/disruption-controller.ts';
import { apiEndpointsController } from './endpoints/api-endpoints-controller.ts';
import { coreEndpointsController } from './endpoints/core-endpoints-controller.ts';
import { dnsServiceController } from './endpoints/dns-service-controller.ts';
import { endpointsController } from './endpoints/endpoints-controller.ts';
import { mirroringController } from './endpoints/mirroring-controller.ts';
import { flowSchemaController } from './flow/flow-schema-controller.ts';
import { eventCollector } from './garbage-collection/event-collector.ts';
import { finishedPodCollector } from './garbage-collection/finished-pod-collector.ts';
import { namespaceCollector } from './garbage-collection/namespace-collector.ts';
import { ownerCollector } from './garbage-collection/owner-collector.ts';
import { signingRequestCollector } from './garbage-collection/signing-request-collector.ts';
import { temporaryCollectorDuty } from './garbage-collection/temporary-collector.ts';
import { jobController } from './job/job-controller.ts';
import { evictionController } from './node-lifecycle/eviction-controller.ts';
import { idleFieldNotes } from './idle-field-events.ts';
import { quotaController } from './quota/quota-controller.ts';
import { createQuotaCounts } from './quota/quota-counts.ts';
import {
  replicaSetController,
  replicationController,
} from './replica-set/replica-set-controller.ts';
import { runningOnce } from './run-once.ts';
import { statefulSetController } from './stateful-set/stateful-set-controller.ts';
import { maxStoreBytes, type Store } from '../../../consensus/index.ts';

/**
 * The definitions of all duties, for which every peer competes. `apiAuthority` is a PEM certificate.
 * `isBareApi` is true at a peer that stands in for an API server alone.
 */
export function replicationDuties(
  store: Pick<Store, 'view' | 'watch'>,
  objects: Objects,
  usage: UsageCollection,
  apiAuthority: () => string | undefined,
  metrics: MetricSourceDependencies = {},
  isBareApi = false,
  stateLimitBytes = maxStoreBytes,
): readonly DutyDefinition[] {
  const controllers = [
    deploymentController(store),
    runningOnce('ReplicaSet', replicaSetController, store),
    runningOnce('ReplicationController', replicationController, store),
    daemonSetController,
    runningOnce('StatefulSet', statefulSetController, store),
    runningAsAssigned('Job', jobController, store),
    runningAsAssigned('CronJob', cronJobController, store),
    podClaimController,
    claimReleaseController,
    disruptionController(store),
    endpointsController,
    coreEndpointsController,
    mirroringController,
    apiEndpointsController(store.view, isBareApi),
    flowSchemaController,
    policyController,
    idleFieldNotes,
    evictionController(store),
    ownerCollector,
    namespaceCollector,
    definitionController,
    eventCollector(stateLimitBytes),
    signingRequestCollector,
    finishedPodCollector(store.view),
    roleController,
    serviceAccountController,
    rootCaPublisher(apiAuthority),
    extensionAccess(apiAuthority),
    quotaController(createQuotaCounts(objects.view)),
    dnsServiceController(store.view),
  ];
  return [
    ...controllers.map((controller) => controllerDuty(controller, objects)),
    temporaryCollectorDuty(objects),
    autoscalerDuty(objects, usage, store.view, metrics),
  ];
}

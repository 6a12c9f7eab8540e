// What Kubernetes refuses of new objects of the remaining groups is refused, in its words.

import assert from 'node:assert/strict';
import { prepareCreate } from '../../../actors/kinds/write-preparation.ts';
import type { Fields, TriedKind } from './manifests.ts';
import { manifest, pemRequest, podTemplate, triedKinds } from './manifests.ts';

type Row = readonly [sentence: string, fields: Fields, ...errors: string[]];

const rows: Partial<Record<TriedKind, readonly Row[]>> = {
  StatefulSet: [
    [
      'a selector that misses the template',
      { selector: { matchLabels: { app: 'x' } } },
      'spec.template.metadata.labels: Invalid value: {"app":"web"}: `selector` does not match template `labels`',
    ],
    [
      'an empty selector',
      { selector: {} },
      'spec.selector: Invalid value: {}: empty selector is invalid for statefulset',
    ],
    [
      'pods that end',
      { template: podTemplate({ restartPolicy: 'Never' }) },
      'spec.template.spec.restartPolicy: Unsupported value: "Never": supported values: "Always"',
    ],
    [
      'pods with a deadline',
      { template: podTemplate({ activeDeadlineSeconds: 5 }) },
      'spec.template.spec.activeDeadlineSeconds: Forbidden: activeDeadlineSeconds in StatefulSet is not Supported',
    ],
    [
      'an unknown management of pods',
      { podManagementPolicy: 'Any' },
      "spec.podManagementPolicy: Invalid value: \"Any\": must be 'OrderedReady' or 'Parallel'",
    ],
    [
      'a rolling update on delete',
      { updateStrategy: { type: 'OnDelete', rollingUpdate: { partition: 1 } } },
      'spec.updateStrategy.rollingUpdate: Invalid value: {"partition":1}: only allowed for updateStrategy \'RollingUpdate\'',
    ],
    [
      'no pod that may be away',
      { updateStrategy: { type: 'RollingUpdate', rollingUpdate: { maxUnavailable: '0%' } } },
      'spec.updateStrategy.rollingUpdate.maxUnavailable: Invalid value: "0%": cannot be 0',
    ],
    [
      'a negative first ordinal',
      { ordinals: { start: -1 } },
      'spec.ordinals.start: Invalid value: -1: must be greater than or equal to 0',
    ],
    [
      'an unknown retention',
      { persistentVolumeClaimRetentionPolicy: { whenScaled: 'Keep' } },
      'spec.persistentVolumeClaimRetentionPolicy.whenScaled: Unsupported value: "Keep": supported values: "Delete", "Retain"',
    ],
  ],
  DaemonSet: [
    [
      'updates that take away and add at once',
      { updateStrategy: { rollingUpdate: { maxUnavailable: 1, maxSurge: '10%' } } },
      'spec.updateStrategy.rollingUpdate.maxSurge: Invalid value: "10%": may not be set when maxUnavailable is non-zero',
    ],
    [
      'updates that cannot go on',
      { updateStrategy: { rollingUpdate: { maxUnavailable: 0 } } },
      'spec.updateStrategy.rollingUpdate.maxUnavailable: Required value: cannot be 0 when maxSurge is 0',
    ],
    [
      'an unknown strategy',
      { updateStrategy: { type: 'Now' } },
      'spec.updateStrategy: Unsupported value: {"type":"Now"}: supported values: "OnDelete", "RollingUpdate"',
    ],
  ],
  ControllerRevision: [
    ['no data', { data: null }, 'data: Required value: data is mandatory'],
    [
      'a negative revision',
      { revision: -1 },
      'revision: Invalid value: -1: must be greater than or equal to 0',
    ],
  ],
  Job: [
    [
      'pods that always restart',
      { template: podTemplate({ restartPolicy: 'Always' }) },
      'spec.template.spec.restartPolicy: Required value: valid values: "OnFailure", "Never"',
    ],
    [
      'pods that restart, by default',
      { template: podTemplate() },
      'spec.template.spec.restartPolicy: Required value: valid values: "OnFailure", "Never"',
    ],
    [
      'a negative number of retries',
      { backoffLimit: -1 },
      'spec.backoffLimit: Invalid value: -1: must be greater than or equal to 0',
    ],
    [
      'an unknown completion mode',
      { completionMode: 'Some' },
      'spec.completionMode: Unsupported value: "Some": supported values: "Indexed", "NonIndexed"',
    ],
    [
      'indexes without an end',
      { completionMode: 'Indexed', parallelism: 1 },
      'spec.completions: Required value: when completion mode is Indexed',
    ],
    [
      'a limit per index without indexes',
      { backoffLimitPerIndex: 1 },
      'spec.backoffLimitPerIndex: Invalid value: 1: requires indexed completion mode',
    ],
    [
      'failed indexes without a limit per index',
      { completionMode: 'Indexed', completions: 2, maxFailedIndexes: 1 },
      'spec.backoffLimitPerIndex: Required value: when maxFailedIndexes is specified',
    ],
    [
      'a selector of its own',
      { selector: { matchLabels: { app: 'web' } } },
      'spec.selector: Invalid value: {"matchLabels":{"batch.kubernetes.io/controller-uid":"u","app":"web"}}: `selector` not auto-generated',
    ],
    [
      'labels of another Job',
      {
        template: {
          metadata: { labels: { 'controller-uid': 'v' } },
          spec: podTemplate({ restartPolicy: 'Never' }).spec,
        },
      },
      'spec.template.metadata.labels[controller-uid]: Invalid value: {"job-name":"web","batch.kubernetes.io/job-name":"web","controller-uid":"v","batch.kubernetes.io/controller-uid":"u"}: must be \'u\'',
    ],
    [
      'an empty failure rule',
      { podFailurePolicy: { rules: [{ action: 'Ignore' }] } },
      'spec.podFailurePolicy.rules[0]: Invalid value: {"action":"Ignore"}: specifying one of OnExitCodes and OnPodConditions is required',
    ],
    [
      'exit codes without order',
      {
        podFailurePolicy: {
          rules: [{ action: 'FailJob', onExitCodes: { operator: 'In', values: [3, 2] } }],
        },
      },
      'spec.podFailurePolicy.rules[0].onExitCodes.values: Invalid value: [3,2]: must be ordered',
    ],
    [
      'success as a failure',
      {
        podFailurePolicy: {
          rules: [{ action: 'FailJob', onExitCodes: { operator: 'In', values: [0] } }],
        },
      },
      'spec.podFailurePolicy.rules[0].onExitCodes.values[0]: Invalid value: 0: must not be 0 for the In operator',
    ],
    [
      'an index to fail without a limit per index',
      {
        podFailurePolicy: {
          rules: [{ action: 'FailIndex', onPodConditions: [{ type: 'DisruptionTarget' }] }],
        },
      },
      'spec.podFailurePolicy.rules[0].action: Invalid value: "FailIndex": requires the backoffLimitPerIndex to be set',
    ],
    [
      'a success policy without indexes',
      { successPolicy: { rules: [{ succeededCount: 1 }] } },
      'spec.successPolicy: Invalid value: {"rules":[{"succeededCount":1}]}: requires indexed completion mode',
    ],
    [
      'indexes that are not there',
      {
        completionMode: 'Indexed',
        completions: 3,
        successPolicy: { rules: [{ succeededIndexes: '0,2-3' }] },
      },
      'spec.successPolicy.rules[0].succeededIndexes: Invalid value: "0,2-3": error parsing succeededIndexes: too large index: "3"',
    ],
    [
      'a bare manager',
      { managedBy: 'me' },
      'spec.managedBy: Invalid value: "me": must be a domain-prefixed path (such as "acme.io/foo")',
    ],
  ],
  CronJob: [
    ['no schedule', { schedule: '' }, 'spec.schedule: Required value'],
    [
      'a schedule of four fields',
      { schedule: '* * * *' },
      'spec.schedule: Invalid value: "* * * *": expected exactly 5 fields, found 4: [* * * *]',
    ],
    [
      'a zone in the schedule',
      { schedule: 'TZ=UTC * * * * *' },
      'spec.schedule: Invalid value: "TZ=UTC * * * * *": cannot use TZ or CRON_TZ in schedule, use timeZone field instead',
    ],
    [
      'a zone that is nowhere',
      { timeZone: 'Mars/North' },
      'spec.timeZone: Invalid value: "Mars/North": unknown time zone Mars/North',
    ],
    [
      'a zone that depends on the peer',
      { timeZone: 'Local' },
      'spec.timeZone: Invalid value: "Local": timeZone must be an explicit time zone as defined in https://www.iana.org/time-zones',
    ],
    [
      'an unknown concurrency',
      { concurrencyPolicy: 'Queue' },
      'spec.concurrencyPolicy: Unsupported value: "Queue": supported values: "Allow", "Forbid", "Replace"',
    ],
    [
      'a selector in the template',
      {
        jobTemplate: {
          spec: {
            manualSelector: true,
            selector: { matchLabels: { app: 'web' } },
            template: podTemplate({ restartPolicy: 'Never' }),
          },
        },
      },
      'spec.jobTemplate.spec.selector: Invalid value: {"matchLabels":{"app":"web"}}: `selector` will be auto-generated',
      'spec.jobTemplate.spec.manualSelector: Unsupported value: true: supported values: "false", "nil"',
    ],
  ],
  HorizontalPodAutoscaler: [
    [
      'more at least than at most',
      { minReplicas: 4 },
      'spec.maxReplicas: Invalid value: 3: must be greater than or equal to `minReplicas`',
    ],
    [
      'nothing at least',
      { minReplicas: 0 },
      'spec.minReplicas: Invalid value: 0: must be greater than or equal to 1',
    ],
    [
      'nothing at most',
      { maxReplicas: 0 },
      'spec.maxReplicas: Required value: must be set and greater than 0',
    ],
    [
      'a metric without a target',
      {
        metrics: [{ type: 'Resource', resource: { name: 'cpu', target: { type: 'Utilization' } } }],
      },
      'spec.metrics[0].resource.target.averageUtilization: Required value: must set either a target raw value or a target utilization',
    ],
    [
      'a metric of another type than its source',
      {
        metrics: [
          {
            type: 'Pods',
            resource: { name: 'cpu', target: { type: 'Utilization', averageUtilization: 1 } },
          },
        ],
      },
      'spec.metrics[0].resource: Forbidden: must populate the given metric source only',
      'spec.metrics[0].pods: Required value: must populate information for the given metric source',
    ],
    [
      'an unknown type of target',
      {
        metrics: [
          {
            type: 'Resource',
            resource: { name: 'cpu', target: { type: 'Most', averageUtilization: 0 } },
          },
        ],
      },
      'spec.metrics[0].resource.target.type: Invalid value: "Most": must be either Utilization, Value, or AverageValue',
      'spec.metrics[0].resource.target.averageUtilization: Invalid value: 0: must be greater than 0',
    ],
    [
      'a window of two hours',
      { behavior: { scaleDown: { stabilizationWindowSeconds: 7_200 } } },
      'spec.behavior.scaleDown.stabilizationWindowSeconds: Invalid value: 7200: must be less than or equal to 3600',
    ],
    [
      'a policy of nothing',
      { behavior: { scaleUp: { policies: [{ type: 'Pods', value: 0, periodSeconds: 60 }] } } },
      'spec.behavior.scaleUp.policies[0].value: Invalid value: 0: must be greater than zero',
    ],
  ],
  PodDisruptionBudget: [
    [
      'both bounds',
      { selector: null, maxUnavailable: 1 },
      'spec: Invalid value: {"minAvailable":1,"maxUnavailable":1}: minAvailable and maxUnavailable cannot be both set',
    ],
    [
      'more than all',
      { minAvailable: '101%' },
      'spec.minAvailable: Invalid value: "101%": must not be greater than 100%',
    ],
    [
      'an unknown policy for the unhealthy',
      { unhealthyPodEvictionPolicy: 'Never' },
      'spec.unhealthyPodEvictionPolicy: Unsupported value: "Never": supported values: "AlwaysAllow", "IfHealthyBudget"',
    ],
  ],
  Ingress: [
    [
      'nothing to serve',
      { rules: [] },
      'spec: Invalid value: []: either `defaultBackend` or `rules` must be specified',
    ],
    [
      'an address as host',
      { rules: [{ host: '10.0.0.1' }] },
      'spec.rules[0].host: Invalid value: "10.0.0.1": must be a DNS name, not an IP address',
    ],
    [
      'a wildcard in the middle',
      { rules: [{ host: 'a.*.b' }] },
      "spec.rules[0].host: Invalid value: \"a.*.b\": a wildcard DNS-1123 subdomain must start with '*.', followed by a valid DNS subdomain, which must consist of lower case alphanumeric characters, '-' or '.' and end with an alphanumeric character (e.g. '*.example.com', regex used for validation is '\\*\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')",
    ],
    [
      'a relative path without a type and without a port',
      {
        rules: [
          { http: { paths: [{ path: 'a', backend: { service: { name: 'web', port: {} } } }] } },
        ],
      },
      'spec.rules[0].http.paths[0].pathType: Required value: pathType must be specified',
      'spec.rules[0].http.paths[0].backend: Required value: port name or number is required',
    ],
    [
      'a path that climbs',
      {
        rules: [
          {
            http: {
              paths: [
                {
                  path: '/a/..',
                  pathType: 'Exact',
                  backend: { service: { name: 'web', port: { name: 'http', number: 1 } } },
                },
              ],
            },
          },
        ],
      },
      'spec.rules[0].http.paths[0].path: Invalid value: "/a/..": cannot end with \'/..\'',
      'spec.rules[0].http.paths[0].backend: Invalid value: "": cannot set both port name & port number',
    ],
    [
      'an unknown type of path',
      {
        rules: [
          {
            http: {
              paths: [
                {
                  path: '/',
                  pathType: 'Regex',
                  backend: { service: { name: 'web', port: { number: 1 } } },
                },
              ],
            },
          },
        ],
      },
      'spec.rules[0].http.paths[0].pathType: Unsupported value: "Regex": supported values: "Exact", "ImplementationSpecific", "Prefix"',
    ],
    [
      'a default of nothing',
      { defaultBackend: {} },
      'spec.defaultBackend: Invalid value: "": resource or service backend is required',
    ],
  ],
  IngressClass: [
    ['no controller', { controller: '' }, 'spec.controller: Required value'],
    [
      'a bare controller',
      { controller: 'nginx' },
      'spec.controller: Invalid value: "nginx": must be a domain-prefixed path (such as "acme.io/foo")',
    ],
    [
      'parameters of a namespace that is not named',
      { parameters: { kind: 'ConfigMap', name: 'a', scope: 'Namespace' } },
      "spec.parameters.namespace: Required value: `parameters.scope` is set to 'Namespace'",
    ],
  ],
  NetworkPolicy: [
    [
      'a peer that is nobody',
      { ingress: [{ from: [{}] }] },
      'spec.ingress[0].from[0]: Required value: must specify a peer',
    ],
    [
      'a peer that is two',
      { egress: [{ to: [{ podSelector: {}, ipBlock: { cidr: '10.0.0.0/8' } }] }] },
      'spec.egress[0].to[0]: Forbidden: may not specify both ipBlock and another peer',
    ],
    [
      'a block that is none',
      { ingress: [{ from: [{ ipBlock: { cidr: '10.0.0.1' } }] }] },
      'spec.ingress[0].from[0].ipBlock.cidr: Invalid value: "10.0.0.1": must be a valid CIDR value, (e.g. 10.9.8.0/24 or 2001:db8::/96)',
    ],
    [
      'an exception outside of its block',
      {
        ingress: [
          { from: [{ ipBlock: { cidr: '10.0.0.0/8', except: ['11.0.0.0/16', '10.0.0.0/8'] } }] },
        ],
      },
      'spec.ingress[0].from[0].ipBlock.except[0]: Invalid value: "11.0.0.0/16": must be a strict subset of `cidr`',
      'spec.ingress[0].from[0].ipBlock.except[1]: Invalid value: "10.0.0.0/8": must be a strict subset of `cidr`',
    ],
    [
      'ports that end before they begin',
      { ingress: [{ ports: [{ port: 80, endPort: 70 }] }] },
      'spec.ingress[0].ports[0].endPort: Invalid value: 70: must be greater than or equal to `port`',
    ],
    [
      'a range from a name',
      { ingress: [{ ports: [{ port: 'http', endPort: 70 }] }] },
      'spec.ingress[0].ports[0].endPort: Invalid value: 70: may not be specified when `port` is non-numeric',
    ],
    [
      'an unknown direction',
      { policyTypes: ['Sideways'] },
      'spec.policyTypes[0]: Unsupported value: "Sideways": supported values: "Egress", "Ingress"',
    ],
  ],
  IPAddress: [['no parent', { parentRef: null }, 'spec.parentRef: Required value']],
  ServiceCIDR: [
    ['no block', { cidrs: [] }, 'spec.cidrs: Required value: at least one CIDR required'],
    [
      'two of a family',
      { cidrs: ['10.0.0.0/8', '11.0.0.0/8'] },
      'spec.cidrs: Invalid value: ["10.0.0.0/8","11.0.0.0/8"]: may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and 2001:db8::/96',
    ],
    [
      'bits beyond the prefix',
      { cidrs: ['10.0.0.1/8'] },
      'spec.cidrs[0]: Invalid value: "10.0.0.1/8": must be in canonical form ("10.0.0.0/8")',
    ],
  ],
  StorageClass: [
    ['no provisioner', { provisioner: '' }, 'provisioner: Required value'],
    [
      'an unknown reclaim policy',
      { reclaimPolicy: 'Recycle' },
      'reclaimPolicy: Unsupported value: "Recycle": supported values: "Delete", "Retain"',
    ],
    [
      'an unknown binding mode',
      { volumeBindingMode: 'Late' },
      'volumeBindingMode: Unsupported value: "Late": supported values: "Immediate", "WaitForFirstConsumer"',
    ],
  ],
  CSIDriver: [
    [
      'an unknown life',
      { volumeLifecycleModes: ['Eternal'] },
      'spec.volumeLifecycleModes: Unsupported value: "Eternal": supported values: "Ephemeral", "Persistent"',
    ],
    [
      'tokens for a minute',
      { tokenRequests: [{ audience: 'a', expirationSeconds: 60 }] },
      'spec.tokenRequests[0].expirationSeconds: Invalid value: 60: may not specify a duration less than 10 minutes',
    ],
  ],
  CSINode: [
    [
      'a driver twice',
      {
        drivers: [
          { name: 'a.b', nodeID: 'n' },
          { name: 'a.b', nodeID: 'n' },
        ],
      },
      'spec.drivers[1].name: Duplicate value: "a.b"',
    ],
    [
      'a driver without an id',
      { drivers: [{ name: 'a.b', nodeID: '' }] },
      'spec.drivers[0].nodeID: Required value',
    ],
  ],
  CSIStorageCapacity: [
    [
      'less than no room',
      { capacity: '-1' },
      'capacity: Invalid value: "-1": must be greater than or equal to 0',
    ],
  ],
  VolumeAttachment: [
    [
      'no volume',
      { source: {} },
      'spec.source: Required value: must specify exactly one of inlineVolumeSpec and persistentVolumeName',
    ],
  ],
  VolumeAttributesClass: [
    [
      'no settings',
      { parameters: {} },
      'parameters: Required value: must contain at least one key/value pair',
    ],
  ],
  DeviceTaintRule: [
    [
      'an effect that nobody knows',
      { taint: { key: 'a', effect: 'Soon' } },
      'spec.taint.effect: Unsupported value: "Soon": supported values: "NoExecute", "NoSchedule", "None"',
    ],
  ],
  DeviceClass: [
    [
      'a selector that does not compile',
      { selectors: [{ cel: { expression: 'device.nope' } }] },
      `spec.selectors[0].cel.expression: Invalid value: "device.nope": compilation failed: ERROR: <input>:1:7: undefined field 'nope'
 | device.nope
 | ......^`,
    ],
    [
      'a selector that says no yes or no',
      { selectors: [{ cel: { expression: '1' } }] },
      'spec.selectors[0].cel.expression: Invalid value: "1": must evaluate to bool or the unknown type, not int',
    ],
    [
      'a bare resource',
      { extendedResourceName: 'gpu' },
      'spec.extendedResourceName: Invalid value: "gpu": must be a valid extended resource name',
    ],
    ['settings for nobody', { config: [{}] }, 'spec.config[0].opaque: Required value'],
  ],
  ResourceSlice: [
    [
      'no place',
      { nodeName: '' },
      'spec.nodeName: Invalid value: "": must be either unset or set to a non-empty string',
      'spec: Required value: exactly one of `nodeName`, `nodeSelector`, `allNodes`, `perDeviceNodeSelection` is required',
    ],
    [
      'two places',
      { allNodes: true },
      'spec: Invalid value: "{`nodeName`, `allNodes`}": exactly one of `nodeName`, `nodeSelector`, `allNodes`, `perDeviceNodeSelection` is required, but multiple fields are set',
    ],
    [
      'a pool without slices',
      { pool: { name: 'n1', generation: 0, resourceSliceCount: 0 } },
      'spec.pool.resourceSliceCount: Invalid value: 0: must be greater than 0',
    ],
    [
      'two devices of one name',
      { devices: [{ name: 'a' }, { name: 'a' }] },
      'spec.devices[1]: Duplicate value: "a"',
    ],
    [
      'an attribute of two values',
      { devices: [{ name: 'a', attributes: { b: { int: 1, bool: true } } }] },
      'spec.devices[0].attributes[b]: Invalid value: {"int":1,"bool":true}: exactly one value must be specified',
    ],
    [
      'a version that is none',
      { devices: [{ name: 'a', attributes: { b: { version: '1.0' } } }] },
      'spec.devices[0].attributes[b].version: Invalid value: "1.0": must be a string compatible with semver.org spec 2.0.0',
    ],
    [
      'a taint without an effect',
      { devices: [{ name: 'a', taints: [{ key: 'broken', effect: '' }] }] },
      'spec.devices[0].taints[0].effect: Required value',
    ],
    [
      'a share of a device that nobody may share',
      {
        devices: [{ name: 'a', capacity: { m: { value: '2', requestPolicy: { default: '1' } } } }],
      },
      'spec.devices[0].capacity[m].requestPolicy: Forbidden: allowMultipleAllocations must be true',
    ],
    [
      'more than there is',
      {
        devices: [
          {
            name: 'a',
            allowMultipleAllocations: true,
            capacity: {
              m: { value: '2', requestPolicy: { default: '1', validValues: ['1', '3'] } },
            },
          },
        ],
      },
      'spec.devices[0].capacity[m].requestPolicy.validValues[1]: Invalid value: "3": option is larger than capacity value: 2',
    ],
  ],
  ResourceClaim: [
    [
      'a request for nothing',
      { devices: { requests: [{ name: 'a' }] } },
      'spec.devices.requests[0]: Required value: exactly one of `exactly` or `firstAvailable` is required',
    ],
    [
      'fewer than one device',
      { devices: { requests: [{ name: 'a', exactly: { deviceClassName: 'gpu', count: -1 } }] } },
      'spec.devices.requests[0].exactly.count: Invalid value: -1: must be greater than zero',
    ],
    [
      'a number of all',
      {
        devices: {
          requests: [
            { name: 'a', exactly: { deviceClassName: 'gpu', allocationMode: 'All', count: 1 } },
          ],
        },
      },
      "spec.devices.requests[0].exactly.count: Invalid value: 1: must not be specified when allocationMode is 'All'",
    ],
    [
      'a constraint on others',
      {
        devices: {
          requests: [{ name: 'a', exactly: { deviceClassName: 'gpu' } }],
          constraints: [{ requests: ['b'], matchAttribute: 'example.com/numa' }],
        },
      },
      'spec.devices.constraints[0].requests[0]: Invalid value: "b": must be the name of a request in the claim or the name of a request and a subrequest separated by \'/\'',
    ],
    [
      'a constraint by half a name',
      { devices: { constraints: [{ matchAttribute: 'numa' }] } },
      'spec.devices.constraints[0].matchAttribute: Invalid value: "numa": a fully qualified name must be a domain and a name separated by a slash',
    ],
  ],
  APIService: [
    [
      'a name of another group',
      { group: 'example.com', versionPriority: 0 },
      'metadata.name: Invalid value: "v1.metrics.example.com": must be `spec.version+"."+spec.group`: "v1.example.com"',
      'spec.versionPriority: Invalid value: 0: must be positive and less than 1000',
    ],
    [
      'a certificate that is checked and not',
      { insecureSkipTLSVerify: true, caBundle: 'Y2E=' },
      'spec.insecureSkipTLSVerify: Invalid value: true: may not be true if caBundle is present',
    ],
  ],
  ValidatingWebhookConfiguration: [
    [
      'a webhook that is nowhere, and may do anything',
      {
        webhooks: [
          {
            name: 'few',
            clientConfig: {},
            rules: [{ operations: ['*', 'CREATE'], apiGroups: [''], apiVersions: ['v1'] }],
            sideEffects: 'Some',
            timeoutSeconds: 31,
            admissionReviewVersions: ['v2'],
          },
        ],
      },
      'webhooks[0].name: Invalid value: "few": should be a domain with at least three segments separated by dots',
      'webhooks[0].rules[0].operations: Invalid value: ["*","CREATE"]: if \'*\' is present, must not specify other operations',
      'webhooks[0].rules[0].resources: Required value',
      'webhooks[0].sideEffects: Unsupported value: "Some": supported values: "None", "NoneOnDryRun"',
      'webhooks[0].timeoutSeconds: Invalid value: 31: the timeout value must be between 1 and 30 seconds',
      'webhooks[0].clientConfig: Required value: exactly one of url or service is required',
      'webhooks[0].admissionReviewVersions: Invalid value: ["v2"]: must include at least one of v1, v1beta1',
    ],
  ],
  MutatingWebhookConfiguration: [
    [
      'an address without TLS, a path that is none, and a condition that is no expression',
      {
        webhooks: [
          {
            name: 'a.example.com',
            clientConfig: { url: 'http://hooks.example.com/a?b=c' },
            sideEffects: 'None',
            admissionReviewVersions: ['v1'],
            matchConditions: [{ name: 'few', expression: 'object.a +' }],
          },
          {
            name: 'a.example.com',
            clientConfig: { service: { namespace: 'a', name: 'b', path: 'c', port: 0 } },
            sideEffects: 'None',
            admissionReviewVersions: ['v1'],
          },
        ],
      },
      'webhooks[0].clientConfig.url: Invalid value: "http": \'https\' is the only allowed URL scheme; desired format: https://host[/path]',
      'webhooks[0].clientConfig.url: Invalid value: "b=c": query parameters are not permitted in the URL',
      `webhooks[0].matchConditions[0].expression: Invalid value: "object.a +": compilation failed: ERROR: <input>:1:11: Syntax error: mismatched input '<EOF>' expecting {'[', '{', '(', '.', '-', '!', 'true', 'false', 'null', NUM_FLOAT, NUM_INT, NUM_UINT, STRING, BYTES, IDENTIFIER}\n | object.a +\n | ..........^`,
      'webhooks[1].clientConfig.service.port: Invalid value: 0: port is not valid: must be between 1 and 65535, inclusive',
      'webhooks[1].clientConfig.service.path: Invalid value: "c": must start with a \'/\'',
      'webhooks[1].clientConfig.service.path: Invalid value: "c": segment[0] may not be empty',
      'webhooks[1].name: Duplicate value: "a.example.com"',
    ],
  ],
  ValidatingAdmissionPolicy: [
    [
      'rules that name what is not there, or give no answer',
      {
        variables: [{ name: 'most', expression: '5' }],
        validations: [
          { expression: 'object.spec.replicas <= variables.least' },
          { expression: 'variables.most', messageExpression: '1' },
          { expression: 'params.a == 1', reason: 'Sorry' },
        ],
      },
      `spec.validations[0].expression: Invalid value: "object.spec.replicas <= variables.least": compilation failed: ERROR: <input>:1:34: undefined field 'least'\n | object.spec.replicas <= variables.least\n | .................................^`,
      'spec.validations[1].expression: Invalid value: "variables.most": must evaluate to bool but got int',
      'spec.validations[1].messageExpression: Invalid value: "1": must evaluate to string but got int',
      `spec.validations[2].expression: Invalid value: "params.a == 1": compilation failed: ERROR: <input>:1:1: undeclared reference to 'params' (in container '')\n | params.a == 1\n | ^`,
      'spec.validations[2].reason: Unsupported value: "Sorry": supported values: "Forbidden", "Invalid", "RequestEntityTooLarge"',
    ],
    [
      'neither rules nor notes',
      { validations: [] },
      'spec.validations: Required value: validations or auditAnnotations must contain at least one item',
      'spec.auditAnnotations: Required value: validations or auditAnnotations must contain at least one item',
    ],
  ],
  MutatingAdmissionPolicy: [
    [
      'changes of another form, and of what is deleted',
      {
        matchConstraints: {
          resourceRules: [
            {
              operations: ['DELETE'],
              apiGroups: [''],
              apiVersions: ['v1'],
              resources: ['pods'],
            },
          ],
        },
        mutations: [
          { patchType: 'JSONPatch', jsonPatch: { expression: 'Object{}' } },
          { patchType: 'JSONPatch', applyConfiguration: { expression: 'Object{}' } },
        ],
      },
      'spec.matchConstraints.resourceRules.operations: Unsupported value: "DELETE": supported values: "*", "CONNECT", "CREATE", "UPDATE"',
      'spec.mutations[0].jsonPatch.expression: Invalid value: "Object{}": must evaluate to list(JSONPatch) but got Object',
      'spec.mutations[1].jsonPatch: Required value: must be specified when patchType is JSONPatch',
      'spec.mutations[1].applyConfiguration: Invalid value: "{applyConfiguration}": must not be specified when patchType is JSONPatch',
    ],
  ],
  ValidatingAdmissionPolicyBinding: [
    [
      'two actions that say the same',
      { validationActions: ['Deny', 'Warn'], paramRef: { name: 'a', selector: {} } },
      'spec.paramRef.name: Forbidden: name and selector are mutually exclusive',
      'spec.paramRef.selector: Forbidden: name and selector are mutually exclusive',
      'spec.paramRef.parameterNotFoundAction: Required value',
      'spec.validationActions: Invalid value: ["Deny","Warn"]: must not contain both Deny and Warn (repeating the same validation failure information in the API response and headers serves no purpose)',
    ],
  ],
  FlowSchema: [
    [
      'a precedence that is reserved',
      { matchingPrecedence: 1 },
      "spec.matchingPrecedence: Invalid value: 1: only the schema named 'exempt' may have matchingPrecedence 1",
    ],
    [
      'a user who is said to be a group',
      {
        rules: [
          {
            subjects: [{ kind: 'Group', user: { name: 'bob' } }],
            nonResourceRules: [{ verbs: ['get'], nonResourceURLs: ['/a//b', '/a*'] }],
          },
        ],
      },
      "spec.rules[0].subjects[0].group: Required value: group is required when subject kind is 'Group'",
      "spec.rules[0].subjects[0].user: Forbidden: user is forbidden when subject kind is not 'User'",
      'spec.rules[0].nonResourceRules[0].nonResourceURLs[0]: Invalid value: "/a//b": must not contain double slash',
      'spec.rules[0].nonResourceRules[0].nonResourceURLs[1]: Invalid value: "/a*": wildcard can only do suffix matching',
    ],
  ],
  PriorityLevelConfiguration: [
    [
      'no limit, which only the level exempt has',
      { type: 'Exempt', limited: null },
      "spec.type: Invalid value: \"Exempt\": must be 'Exempt' if and only if `name` is 'exempt'",
    ],
    [
      'a hand that is larger than the deck',
      { limited: { limitResponse: { type: 'Queue', queuing: { queues: 4 } } } },
      'spec.limited.limitResponse.queuing.handSize: Invalid value: 8: should not be greater than queues (4)',
    ],
  ],
  PriorityClass: [
    [
      'a value of the system',
      { value: 1_000_000_001 },
      'value: Forbidden: maximum allowed value of a user defined priority is 1000000000',
    ],
    [
      'an unknown preemption',
      { preemptionPolicy: 'Always' },
      'preemptionPolicy: Unsupported value: "Always": supported values: "Never", "PreemptLowerPriority"',
    ],
  ],
  Lease: [
    [
      'no time',
      { leaseDurationSeconds: 0 },
      'spec.leaseDurationSeconds: Invalid value: 0: must be greater than 0',
    ],
    [
      'fewer than no transitions',
      { leaseTransitions: -1 },
      'spec.leaseTransitions: Invalid value: -1: must be greater than or equal to 0',
    ],
  ],
  RuntimeClass: [
    ['no handler', { handler: '' }, 'handler: Required value'],
    [
      'a negative overhead',
      { overhead: { podFixed: { memory: '-1' } } },
      'overhead.podFixed[memory]: Invalid value: "-1": must be greater than or equal to 0',
    ],
  ],
  AlertReceiver: [
    [
      'a type that nobody knows',
      { type: 'pigeon' },
      'spec.type: Unsupported value: "pigeon": supported values: "alertmanager", "email", "heartbeat", "ntfy", "slack", "webhook"',
    ],
    [
      'no address',
      { url: null },
      'spec.url: Required value: or specify a Secret that has it in the key `url`',
    ],
    [
      'an address of another kind, without repeating it',
      { url: 'ftp://secret.example.org' },
      'spec.url: Invalid value: must begin with https:// or http://',
    ],
    [
      'a password that many may read',
      { url: 'https://anna:secret@example.org' },
      'spec.url: Invalid value: must not contain credentials: put `username` and `password` into the Secret',
    ],
    [
      'a Secret without its namespace',
      { secret: 'phone' },
      'spec.secret: Invalid value: "phone": must be NAMESPACE/NAME',
    ],
    [
      'e-mail to nobody',
      { type: 'email', url: 'smtps://mail.example.org' },
      'spec.to: Required value: the recipients of the e-mail',
    ],
    [
      'an address with a second line',
      { type: 'email', url: 'smtps://mail.example.org', to: ['a@example.org\nBcc: b@example.org'] },
      'spec.to[0]: Invalid value: "a@example.org\\nBcc: b@example.org": must be an address such as anna@example.org',
    ],
  ],
  Placement: [
    ['a zone twice', { zones: ['a', 'a'] }, 'spec.zones[1]: Duplicate value: "a"'],
    [
      'an order of nothing',
      { zones: null, prefer: 'order' },
      "spec.zones: Required value: the order of zones is needed when `prefer` is 'order'",
    ],
    [
      'wishes that nobody knows',
      { prefer: 'best', atLeast: 0, budgetPerHour: -1 },
      'spec.prefer: Unsupported value: "best": supported values: "cheapest", "even", "order"',
      'spec.atLeast: Invalid value: 0: must be between 1 and 16, inclusive',
      'spec.budgetPerHour: Invalid value: -1: must be greater than or equal to 0',
    ],
  ],
  CertificateSigningRequest: [
    [
      'no request',
      { request: 'bm9wZQ==' },
      'spec.request: Invalid value: "bm9wZQ==": PEM block type must be CERTIFICATE REQUEST',
    ],
    [
      'a request that breaks off',
      { request: pemRequest('MIGb') },
      `spec.request: Invalid value: "${pemRequest('MIGb')}": asn1: syntax error: sequence truncated`,
    ],
    [
      'a request of nothing',
      { request: pemRequest('MAA=') },
      `spec.request: Invalid value: "${pemRequest('MAA=')}": asn1: structure error: tags don't match`,
    ],
    ['no usage', { usages: [] }, 'spec.usages: Required value'],
    [
      'a bare signer',
      { signerName: 'me' },
      'spec.signerName: Invalid value: "me": must be a fully qualified domain and path of the form \'example.com/signer-name\'',
    ],
    [
      'the signer of old',
      { signerName: 'kubernetes.io/legacy-unknown' },
      'spec.signerName: Invalid value: "kubernetes.io/legacy-unknown": the legacy signerName is not allowed via this API version',
    ],
    [
      'a minute',
      { expirationSeconds: 60 },
      'spec.expirationSeconds: Invalid value: 60: may not specify a duration less than 600 seconds (10 minutes)',
    ],
  ],
};

function errorsOf(kind: TriedKind, given: Fields): readonly string[] {
  const prepared = prepareCreate(kind, given, { nowMs: 0, uid: 'u' });
  return prepared.ok ? [] : prepared.errors.map(({ path, message }) => `${path}: ${message}`);
}

for (const kind of triedKinds) {
  describe(`a ${kind}`, () => {
    it('as its users write it is taken', () =>
      assert.deepEqual(errorsOf(kind, manifest(kind)), []));

    for (const [sentence, fields, ...wanted] of rows[kind] ?? []) {
      it(`with ${sentence} is refused`, () =>
        assert.deepEqual(errorsOf(kind, manifest(kind, fields)), wanted));
    }
  });
}

const names: readonly (readonly [TriedKind, string, string])[] = [
  ['StatefulSet', 'a.b', 'a lowercase RFC 1123 label must consist'],
  ['CronJob', 'a'.repeat(53), 'must be no more than 52 characters'],
  ['IPAddress', 'web', 'must be a valid IP address'],
  ['IPAddress', '2001:DB8::0', 'must be in canonical form ("2001:db8::")'],
  ['PriorityClass', 'system-mine', "priority class names with 'system-' prefix are reserved"],
  ['CertificateSigningRequest', 'a/b', "may not contain '/'"],
  ['CertificateSigningRequest', 'a\0b', "may not contain '\\0'"],
  ['CSIDriver', 'a'.repeat(64), 'must be no more than 63 characters'],
  ['Placement', 'web', "must be named 'placement'"],
];

describe('a name', () => {
  for (const [kind, name, words] of names) {
    it(`such as ${JSON.stringify(name.slice(0, 12))} of a ${kind} is refused`, () => {
      const [error = 'taken'] = errorsOf(kind, manifest(kind, {}, { name }));
      assert.match(error, /^metadata\.name: /);
      assert.ok(error.includes(words), error);
    });
  }

  it('of the system is a PriorityClass with its own value', () => {
    const given = manifest(
      'PriorityClass',
      { value: 2_000_001_000 },
      { name: 'system-node-critical' },
    );
    assert.deepEqual(errorsOf('PriorityClass', given), []);
  });

  it('of an indexed Job leaves room for the last index', () => {
    const fields = { completionMode: 'Indexed', completions: 100 };
    const given = manifest('Job', fields, { name: 'a'.repeat(61) });
    assert.ok(
      errorsOf('Job', given).some((error) => error.includes('will not able to create pod')),
    );
  });
});

describe('an Ingress that is new', () => {
  it('names its class once', () => {
    const annotations = { 'kubernetes.io/ingress.class': 'a' };
    const given = manifest('Ingress', { ingressClassName: 'a' }, { annotations });
    assert.deepEqual(errorsOf('Ingress', given), [
      'metadata.annotations[kubernetes.io/ingress.class]: Invalid value: "a": can not be set when the class field is also set',
    ]);
  });
});

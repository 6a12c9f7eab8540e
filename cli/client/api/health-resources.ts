// The API resources for peers, diagnoses and alerts.

import { skeinCollection, type SendJson } from './collection.ts';
import type {
  AlertObject,
  AlertRuleObject,
  AlertSettings,
  DiagnosisObject,
  ExplanationObject,
  ChangeObject,
  FindingObject,
  Forecast,
  ObjectTypes,
  PeerObject,
  PeerStatus,
  Probe,
  SilenceObject,
  SilenceRequest,
} from '../../../actors/index.ts';

interface AlertTest {
  readonly spec: { readonly receiver: string };
}

export const healthResources = (send: SendJson) => ({
  peers: skeinCollection<PeerObject>(send, 'Peer', 'peers'),
  peerStatuses: skeinCollection<PeerStatus>(send, 'PeerStatus', 'peerstatuses'),
  diagnoses: skeinCollection<DiagnosisObject>(send, 'Diagnosis', 'diagnoses'),
  probes: skeinCollection<Probe>(send, 'Probe', 'probes'),
  findings: (namespace: string) =>
    skeinCollection<FindingObject>(send, 'Finding', 'findings', namespace),
  changes: (namespace: string) =>
    skeinCollection<ChangeObject>(send, 'Change', 'changes', namespace),
  explanations: (namespace: string) =>
    skeinCollection<ExplanationObject>(send, 'Explanation', 'explanations', namespace),
  lossForecasts: skeinCollection<{ readonly status: Forecast }>(
    send,
    'LossForecast',
    'lossforecasts',
  ),
  alerts: (namespace: string) => skeinCollection<AlertObject>(send, 'Alert', 'alerts', namespace),
  alertRules: (namespace: string) =>
    skeinCollection<AlertRuleObject>(send, 'AlertRule', 'alertrules', namespace),
  alertSettings: skeinCollection<AlertSettings>(send, 'AlertSettings', 'alertsettings'),
  alertSilences: skeinCollection<SilenceObject, { readonly spec: SilenceRequest }>(
    send,
    'AlertSilence',
    'alertsilences',
  ),
  namespaceSilences: (namespace: string) =>
    skeinCollection<SilenceObject, { readonly spec: SilenceRequest }>(
      send,
      'NamespaceSilence',
      'namespacesilences',
      namespace,
    ),
  namespaceReceivers: (namespace: string) =>
    skeinCollection<ObjectTypes['AlertReceiver']>(
      send,
      'NamespaceReceiver',
      'namespacereceivers',
      namespace,
    ),
  alertTests: skeinCollection<AlertTest>(send, 'AlertTest', 'alerttests'),
  namespaceAlertTests: (namespace: string) =>
    skeinCollection<AlertTest>(send, 'NamespaceAlertTest', 'namespacealerttests', namespace),
});

// The health feature: the diagnoser, `skein doctor`, its probe, and alerts.

import type { ApiCounters } from '../../api/options.ts';
import { doctorActor, doctorProtocol } from '../../node/health/doctor-actor.ts';
import type { SurveyMachine } from '../../node/health/machine-survey.ts';
import { zoneOutages } from '../../zone/federation/distribution/zone-outages.ts';
import { whileFederated } from '../../zone/federation/while-federated.ts';
import { alertDuties, alertRules } from '../../zone/health/alert-duties.ts';
import { rulesDuty } from '../../zone/health/user-rules/rule-evaluator.ts';
import { zoneAlertsDuty } from '../../zone/health/zone-alerts-actor.ts';
import type { Feature, RunningPeer } from '../feature.ts';
import { safeModeReason } from '../crash-history.ts';
import { supervision } from '../supervision.ts';
import { alertResources } from '../../resources/health/alert-resources.ts';
import { alertWork, clusterIdentityOf, watchQuorum } from './alerts.ts';
import { componentStatuses } from '../../resources/health/component-statuses.ts';
import { examinationDependencies } from '../../resources/health/doctor-dependencies.ts';
import { diagnoserSources } from './diagnoser-sources.ts';
import { diagnosisResources } from '../../resources/health/diagnosis-resources.ts';
import { surveyNode } from './node-survey.ts';
import { probes } from '../../resources/health/probe/probe-resource.ts';
import { diagnoseObjects } from '../../zone/health/diagnoser.ts';

export const healthFeature: Feature = {
  duties: ({ parts, ports, ports: { api, clock }, ...readers }) =>
    api.notifyReceiver === undefined
      ? []
      : [
          ...alertDuties(
            parts.store,
            parts.objects,
            alertWork(parts, api.notifyReceiver, diagnoserSources(parts, readers, ports), clock),
          ),
          rulesDuty({ ...parts, series: readers.series, source: () => clusterIdentityOf(parts) }),
          zoneAlertsDuty(
            {
              ...parts,
              outages: () =>
                zoneOutages(parts.objects.view, parts.store.view, parts.federation.zones()),
            },
            whileFederated(parts.store),
          ),
        ],
  recordRules: () => alertRules,
  start: (peer) => {
    const { options, ports, parts, node } = peer;
    const { clock } = ports;
    const { notifyReceiver: notify } = ports.api;
    spawnDoctor(peer);
    if (options.safeMode === undefined) watchQuorum(parts, notify);
    const readers = {
      streams: peer.streams,
      logSearch: () => peer.logSearch,
      series: () => peer.measuring.series,
    };
    const diagnoser = diagnoserSources(parts, readers, ports);
    const alerts =
      notify &&
      alertResources({ ...parts, clock, notify, source: () => clusterIdentityOf(parts) }, (query) =>
        diagnoseObjects(diagnoser, query),
      );
    return {
      resources: [
        ...diagnosisResources(examinationDependencies(parts, clock), diagnoser, parts.store),
        probes({ ...parts, clock }),
        componentStatuses(parts.store),
        ...(alerts ?? []),
      ],
      survey: () => surveyNode(options.name, parts.objects.view, node),
    };
  },
};

/** The actor that reports on this peer to the doctors of other peers. */
function spawnDoctor(peer: RunningPeer): void {
  const { name, version, safeMode } = peer.options;
  const { system, mesh, store } = peer.parts;
  const survey: SurveyMachine = async () => ({
    ...(await peer.ports.machine.survey(peer.access?.driver.name)),
    ...(safeMode !== undefined && { safeMode: safeModeReason(safeMode).slice(0, 1_024) }),
    ...(await peer.survey()),
  });
  const watches = (): ApiCounters['watchUse'] => peer.counters().watchUse;
  const source = { name, version, mesh, store, survey, watches, extensions: peer.extensions };
  system.spawn(doctorProtocol.path, doctorActor, source, supervision);
}

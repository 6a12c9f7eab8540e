// Shrunk sequences of the simulated owner that once failed. CI replays the short ones, and the long suite the others.

export interface KeptSequence {
  readonly sequence: string;
  /** What was wrong. */
  readonly found: string;
  /** The planted bug that makes the sequence fail again. */
  readonly plantedBug?: string;
}

export const KEPT_SEQUENCES: readonly KeptSequence[] = [
  {
    sequence: '1 files: move office; move paris',
    found: "two moves delete a Deployment's claim",
    plantedBug: 'standby-deletes-claim',
  },
  {
    sequence: '1 files goal: evacuate aws',
    found: 'the evacuation of the home zone deletes a claim',
  },
  {
    sequence: '8 files goal: off aws 120; wait end-1; isolate aws 5; isolate office 50; wait 30',
    found: 'a home zone that returns while its successor is unreachable deletes a claim',
  },
  {
    sequence:
      '38 files pg goal machines=1,3,1: spread office,paris @paris &; wait stop; evacuate writer; wait stop; open writer @paris; wait stop; move paris @paris; wait stop; failover; wait stop; spread aws; wait 0.3; move aws; wait stop; move paris; wait stop; stop files &; wait 3; spread office,paris,aws @aws &; wait 3; evacuate writer &; wait stop',
    found: 'a former home zone that drops its mirror of a claim has the volume erased',
    plantedBug: 'replayed-deletion',
  },
  {
    sequence: '1 files goal: off aws 120; wait end+15; off office 50; wait end-1',
    found: 'a mirror that lacks a claim becomes the home zone, and the claim is deleted everywhere',
    plantedBug: 'incomplete-mirror',
  },
  {
    sequence: '2 pg: evacuate aws; wait 3; unspread',
    found: 'a spread that ends during a move strands a database',
    plantedBug: 'spread-ends-during-move',
  },
  {
    sequence:
      '1002 files pg: start-over &; wait 1; evacuate writer &; wait 10; open writer @aws &; wait 10; delete pg @aws; wait 10; apply pg @paris',
    found: 'two zones create their first volumes at once, and one claim is stranded',
  },
  {
    sequence:
      '1031 pg: one-way aws paris 50; wait 45; spread paris @paris; off office 120; wait end-1; cut office aws 120; wait end+15; one-way office aws 120; wait 3; evacuate writer; wait 15',
    found:
      'a former home zone that leaves before its handover runs the database again, on an empty volume',
  },
  {
    sequence: '3029 pg goal: move office; wait 10; start-over @paris',
    found: 'the standby of a deleted claim and the pod of a new claim wait for each other',
  },
  {
    sequence: '1 files: evacuate aws; wait 20; lost office',
    found: '`zones lost` fails with an internal error in a zone that is evacuated',
  },
  {
    sequence: '1 files: erase files @office; apply files',
    found: '`delete` ends while the home zone still has the claim, whose successor then disappears',
  },
  {
    sequence: '1 pg: lost aws; erase pg; apply files; wait 10; apply pg',
    found: "a removed zone's last report keeps a new claim from getting a volume",
  },
  {
    sequence: '1 files: erase files &; wait 1; failover; wait 5; undelete files',
    found: 'a claim that is deleted during a failover never reaches the trash',
  },
  {
    sequence: '1 pg: stop pg; move office; start-over undelete',
    found: "a deleted namespace keeps a StatefulSet's volume that has moved without its pod",
  },
  {
    sequence: '1 pg: stop pg; move office; erase pg; apply pg',
    found: 'a new pod keeps the claim of a deleted standby, and never starts',
  },
  {
    sequence: '1 files pg goal: move office; start-over undelete',
    found: '`volumes undelete` takes a lagging mirror for a new claim',
  },
  {
    sequence:
      '1 files: off office 120; wait 15; erase files; unspread; wait 5; spread aws,office,paris; wait end+15; undelete files',
    found: 'a zone that misses the end of a spread keeps the objects that were deleted before',
  },
  {
    sequence:
      '40301 files goal: evacuate paris @office; wait 10; open paris @paris; off writer 120; wait end-1; off aws-p01 20; wait 3; restart files @office &; wait 1; evacuate writer @office; wait stop; open writer; wait stop; erase files @office; wait stop; evacuate writer &; wait stop; open writer @paris; wait 1; erase files; wait 0.3; spread paris,aws; wait 3; undelete files @aws',
    found: 'a former primary zone starts the deleted workload on its outdated volume',
  },
  {
    sequence:
      '40251 files goal: isolate writer-machine 50; isolate writer-machine 5; wait end-1; wait 3; spread aws,office,paris; wait 3; erase files; wait 15; unspread @paris; wait 15',
    found: 'a late deletion takes the claim from under a workload that has failed over',
  },
  {
    sequence:
      '50338 files: erase files; wait 15; erase files @paris; wait 3; undelete files @office; wait end-1; isolate writer-machine 120; wait 45; erase files @aws; wait 3; undelete files @office; wait 1; drop-standby files @aws; wait 1; move paris; wait 1',
    found:
      'a returning home zone starts the workload on an empty volume before it replays the deletion',
  },
  {
    sequence:
      '60282 files goal: off writer 50; wait end+15; evacuate writer &; wait 10; unspread &; wait 10; move aws &; off writer 5; wait end-1; spread aws,office,paris @aws &; wait stop; evacuate writer @aws &; wait 3; open writer @aws &; wait stop; unspread @aws &; wait 1; move office @office; wait stop; spread aws,office,paris @aws &; wait stop; move office; wait 1; unspread &; wait stop',
    found:
      'the volumes move to a zone without their workload, after another zone has spread a namespace of the same name',
  },
  {
    sequence: '1 files pg: erase pg; wait 3; move paris &; wait 1; undelete pg',
    found: '`volumes undelete` never ends if a move takes the volume to another zone meanwhile',
  },
  {
    sequence:
      '80296 pg goal: move office @office; evacuate writer &; drop-standby pg @paris; wait 1; unspread &; wait stop; erase pg @paris &; open writer; wait stop; skein zones @aws &; wait stop; unspread; wait 0.3; spread aws,office,paris @paris; wait stop; move paris @office &; evacuate writer &; wait stop; undelete pg; open writer; wait 1; erase pg @paris; wait stop',
    found:
      '`volumes undelete` waits for ever for a volume that has outlasted the spread without its claim',
  },
  {
    sequence:
      '90009 files pg: crash aws-p01 1; wait 15; failover @paris &; wait stop; failover; wait stop; failover @office &; wait stop; goal nothing &; drop-standby files @aws; wait 1; writers stay @paris &; wait 3; erase files &; wait stop; apply files; delete-pods files; wait 0.3; isolate writer 50; wait end-1',
    found:
      'a failover without fencing does not say that the old machines must stay off while they are cut off',
  },
  {
    sequence:
      '110041 files: freeze writer-machine 45; wait 3; retire writer; wait end-1; crash writer-machine 1; wait end-1; skein volumes trash @aws; wait 3; freeze writer-machine 45; wait end-1; freeze writer-machine 45; wait end-1',
    found:
      '`zones remove` of an unreachable primary zone does not say that its volumes need a failover',
  },
  {
    sequence:
      '110334 files pg goal: move aws &; wait 3; move office @paris; wait 0.3; start-over &; wait 0.3; off writer 120; wait 3; skein protect shop @aws &; off office 5; off aws-p01 120; retire writer &; isolate aws 120; wait end+15; move aws @aws; wait 10',
    found:
      'a report about the volumes of a deleted namespace lets two zones start its successor’s StatefulSet',
  },
  {
    sequence:
      '120228 files pg goal machines=3,1,1: evacuate writer &; wait 10; open writer; failover @office &; evacuate paris @office; wait 10; open paris &; writers move @paris &; wait stop; spread aws,office; evacuate writer; wait 3; open writer @aws &; grow pg 2Mi; wait stop; move office @paris &; wait stop; start-over undelete @paris &; wait 10; move paris @paris',
    found:
      '`volumes undelete` is refused because a zone that has left still has its standby’s claim',
  },
  {
    sequence:
      '140079 files pg goal: stop pg &; wait 1; unspread @aws; wait stop; start pg &; wait stop; delete files @office; wait stop; evacuate writer @paris; wait 0.3; spread aws,office,paris; wait 3; unspread; evacuate writer @aws &; wait 10; apply files @paris; move office; wait 1; open writer &; wait 3; open writer @aws &; wait 3; evacuate writer; wait stop; spread paris,office; wait stop; move aws &; wait stop; open writer &',
    found:
      'a second spread leaves behind the volume of a stopped StatefulSet, which has no claim in its zone',
  },
  {
    sequence:
      '150222 files pg goal machines=3,3,3: retire writer @office; wait stop; failover; wait 1; restart files @office; failover &; wait 0.3; delete files &; wait stop; start-over undelete @aws &; wait 10',
    found: '`volumes undelete` is refused by a zone that learns of the deletion in that moment',
  },
  {
    sequence:
      '150434 files pg goal machines=3,3,3 real-timeouts: off paris 50; wait 15; spread office @aws; wait 15; off writer 5; wait end-1; off writer 650; wait end-1; off office 20; wait end+15; start-over; wait 15',
    found:
      'a primary zone starts a new StatefulSet while it takes a deleted one of that name off its record',
  },
  {
    sequence:
      '160233 files goal: lost paris &; wait stop; goal zone; failover @office; isolate aws-p01 120; wait end-1; isolate office 20; wait end-1; writers move @aws; wait stop; failover &; wait stop; freeze writer-machine 5; wait end-1; off office-p01 50; wait 3; erase files; wait 10',
    found:
      'a failover that was under way when the home zone returned blocks every later change of the charter',
  },
  {
    sequence: '180326 files goal: grow files 2Mi; off writer 50; wait end+15',
    found: 'a claim that has grown just before a failover never binds to its smaller standby',
  },
  {
    sequence:
      '180098 files goal: erase files; wait 3; isolate writer 50; wait 45; apply extra @paris; wait 1; apply files; move office; wait 15; evacuate aws; open aws; wait 15',
    found:
      'the primary zone creates an empty volume for a claim that a cut-off home zone has created and replayed',
  },
  {
    sequence:
      '180407 files machines=3,1,1: erase files @office &; wait 1; evacuate paris; wait 10; evacuate writer @aws &; wait 10; evacuate writer; wait stop; open writer &; wait stop; open writer @aws &; wait stop; spread aws,office,paris @aws &; wait 3; open paris @paris; failover @aws &; wait stop; undelete files &; start-over undelete @aws &; wait stop; evacuate office @office; wait stop; evacuate paris @paris; wait stop; erase files @paris',
    found:
      '`volumes undelete` creates its claim in the successor of a namespace that was deleted meanwhile',
  },
  {
    sequence:
      '190300 files goal: isolate writer 70; wait 25; unspread @aws; wait 10; spread aws,office,paris @aws; stop files @office; wait end+15',
    found:
      'an object that a cut-off home zone has deleted and created again ends the mirroring in that zone',
  },
  {
    sequence:
      '190300 files goal: isolate writer 90; wait 25; erase files @aws; apply files @aws; wait 20; stop files @office; wait end+15',
    found:
      'a claim without a volume, created again in a cut-off home zone, ends the mirroring in that zone',
  },
  {
    sequence:
      '200090 files: drop-standby files &; wait 15; drop-standby files; wait 3; isolate writer-machine 120; wait end-1; erase files; retire writer; wait 15; apply files @aws; off writer 5; wait end-1',
    found: 'the replay of a deletion removes a claim that the owner has applied again since',
  },
  {
    sequence:
      '240081 files pg goal: erase pg; move paris; wait end-1; undelete pg; spread office,paris; isolate aws-p01 50; wait 15; move office @aws; wait 1; move office &; wait end-1',
    found: '`volumes undelete` advises a move to a zone that the namespace has left',
  },
  {
    sequence:
      '250023 files goal: off writer 120; wait 3; start-over undelete &; wait 15; wait end-1; off writer 120; wait 60',
    found: 'a former home zone that misses two takeovers keeps what was deleted meanwhile',
  },
  {
    sequence:
      '250166 files: off aws 120; wait 3; off writer 50; off writer 120; wait end+15; stop-peer writer-machine 5; wait 3; drop-standby files; erase files; undelete files; wait 15',
    found: '`volumes undelete` believes a returning home zone that the deleted claim exists',
  },
  {
    sequence:
      '260065 files pg: unspread; wait 15; spread aws,office,paris; wait 15; erase files; undelete files @paris &; unspread &; wait 10',
    found: '`volumes undelete` creates a second namespace in a zone that the first one has left',
  },
  {
    sequence:
      '280308 files pg: drop-standby pg @office; erase pg; erase files @aws; drop-standby files; wait 0.3; undelete pg @office; undelete files @paris &; wait 0.3; start-over undelete; wait 0.3; erase files @office &; wait 1; undelete files &; wait 10',
    found: '`volumes undelete` leaves a claim behind whose volume went with a deleted namespace',
  },
  {
    sequence: '290009 pg goal: off aws 120; wait 60; erase pg; wait end+15',
    found: "a former primary zone keeps a StatefulSet's claim that was deleted after a failover",
  },
  {
    sequence: '290009 pg goal: isolate aws 120; wait 60; erase pg @office; undelete pg @aws',
    found: '`volumes undelete` believes a cut-off zone that the deleted claim exists',
  },
  {
    sequence:
      '290037 pg goal machines=1,3,1 real-timeouts: freeze aws-p01 45; wait end-1; freeze aws-p01 45; wait end-1; freeze office-p02 45; wait 3; start-over undelete; crash office-p03 20; wait 3; stop-peer office-p02 20; wait end-1',
    found: 'a former primary zone restarts a container on a volume that its successor has deleted',
  },
  {
    sequence:
      '300345 files goal machines=3,1,1: move aws &; wait 10; purge @office; wait stop; retire aws &; wait 0.3; lost writer &; wait 1; move office &; purge &; wait 1; move office; wait 0.3; start-over &; wait stop; skein move shop; wait 1; retire writer &; wait 3',
    found: 'an evacuated zone hands a new namespace over to a zone that still deletes the old one',
  },
  {
    sequence: '300345 files goal: start-over &; wait 1.8; off aws 120; wait 60',
    found: 'a zone mirrors the content of a deleted namespace again, and takes it over',
  },
  {
    sequence:
      '310370 files: apply extra @paris; wait 10; spread aws,office @paris; wait 1; start-over @aws &; wait 0.3; isolate writer 120; wait 3; move office @paris; wait 1; start-over undelete @aws &; wait 0.3; spread office,paris; wait stop; skein get pods,pvc &; wait 1; spread aws,office,paris &; wait 10; start-over undelete; wait stop',
    found:
      'a former home zone keeps a Placement when it leaves, and then cannot join the spread again',
  },
  {
    sequence:
      '1 files pg: delete pg; isolate aws-p01 120; wait 15; erase files @aws; wait stop; apply files @aws; wait end+15; apply pg @office',
    found:
      'a claim that an isolated home zone creates again is a conflict, whose remedy keeps the data',
  },
  {
    sequence: '2701082097 files pg: failover; wait 15',
    found: 'a former primary zone starts a writer while it replays its log after a power cut',
  },
];

const SHORT_STEPS = 10;

const stepsOf = ({ sequence }: KeptSequence): readonly string[] =>
  sequence
    .slice(sequence.indexOf(':') + 1)
    .split(';')
    .map((step) => step.trim().split(' ')[0]!);

/** Further machines and steps make a sequence several times as costly. CI still replays one for each kind of step. */
export function isCostly(kept: KeptSequence): boolean {
  const isLong = (one: KeptSequence): boolean =>
    one.sequence.includes('machines=') || stepsOf(one).length > SHORT_STEPS;
  const earlier = KEPT_SEQUENCES.slice(0, KEPT_SEQUENCES.indexOf(kept));
  const covered = [...earlier, ...KEPT_SEQUENCES.filter((one) => !isLong(one))].flatMap(stepsOf);
  return isLong(kept) && stepsOf(kept).every((step) => covered.includes(step));
}

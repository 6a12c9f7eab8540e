// Sequences of a project's owner that have found a fault, by the rule that was broken.

export const KEPT_PROJECT_SEQUENCES: Readonly<Record<string, string>> = {
  'a login outlives its first machine': '1 project: add aws 2; wait 20; remove first; look; deploy',
  'a login outlives the loss of its first zone':
    '1 project: add office 1; add paris 1; wait 45; protect zone; wait 20; off aws 240; wait 70; look; deploy',
  'a login outlives the removal of its first zone':
    '1 project: add office 1; add paris 1; wait 45; protect zone; wait 20; retire aws; look; deploy',
  'a drain starts a replacement first':
    '25 project single agent: add aws 1; wait 20; drain web; uncordon; remove web',
  'a reboot goes on without its laptop':
    '23 project: add aws 2; wait 20; reboot all kill=1; wait 120; reboot db kill=1; again',
  'members get new flags in turn, also after one was off':
    '5 project: add aws 2; wait 20; off last 30; reconfigure a; wait end+15; again; reconfigure b',
  'a refused reboot does not happen later':
    '48 project: add aws 2; wait 20; refuse-reboots last 100; reboot last; wait end+15',
  'Ctrl-C ends a maintenance whose record is changing':
    '1 project agent: add aws 2; wait 20; move-volume first; reboot web; wait 1; backup; move-volume second; wait 15; reboot db interrupt=1; wait 15',
  'machines that are removed at once leave one after the other':
    '7 project: add aws 2; protect machine; wait 1; remove last &; remove db kill=2; again',
  'a restore ends where an uninterrupted one would have':
    '9 project: wait 20; backup kill=3; again; restore interrupt=3; again; restore kill=3; again',
  'a repeated volume move reports the result of the first':
    '1 project: add aws 1; wait 20; move-volume last kill=1; wait 30; again',
  '`compose down` waits for the pods to stop':
    '1 project agent: down; down undeploy interrupt=6; again',
  'a repeated undelete succeeds': '1 project: erase kill=4; again',
  'a killed `protect` leaves built images usable after a failover':
    '1 project: add office 1; add paris 1; wait 45; protect zone kill=7; again; wait 20; off aws 60; wait 90',
  'a repeated `machines add` waits for the zone that a killed one is founding':
    '1 project: add office 1 kill=7; again',
  'a repeated `machines remove` waits for the peer that has just left':
    '1 project: add aws 1; wait 20; remove db kill=5; again',
  'a volume move goes on after its source peer has crashed':
    '1 project: add aws 1; wait 20; move-volume last kill=1; wait 1; crash db 3; again',
  'a `zones remove` that is killed after its write leaves a login for the other zones':
    '1 project: add office 1; add paris 1; wait 45; protect zone; wait 20; retire office kill=2; look; again',
  'a repeated `protect` names the old data of the move that a killed one has started':
    '1 project: add aws 2; wait 20; protect machine kill=3; wait 30; again',
  'undelete waits for the replicas of a volume to reach the trash':
    '7275 project single: add aws 2; protect machine; wait 1; erase',
  'a cancelled move lets the database stop before its replacement starts':
    '1 project: backup; replace interrupt=5; again',
  'an upgrade whose release has left with a machine blocks no removal':
    '8119 project agent: add aws 2 kill=2; again; wait 20; remove db kill=4; upgrade kill=3; wait 20; remove second',
  'an upgrade whose release is on a machine that is off blocks no drain':
    '1 project: add aws 4; wait 40; upgrade kill=3; wait 0.1; off first 1500; wait 40; drain last',
  'protect waits for machines that have just joined': '8 project: add aws 2; protect machine',
  'a reboot waits for the hold of the database that has left the machine':
    '93 project agent budget declared routed: add aws 2; protect machine; schedule; wait 20; upgrade crashing kill=3; again; wait 15; add aws 1; wait 15; reboot all',
  'a database that was replaced while its peer was away ends before its successor starts':
    '500042 project routed: add aws 1; wait 20; reboot second; wait 15; deploy web; wait 1; reboot web; stop-peer first 20; wait 15; look; deploy db',
  'a volume move names the old data of an earlier move whose command was killed':
    '1 project: add aws 1; wait 20; move-volume second kill=1; wait 30; move-volume first',
};

// Machines as providers deliver them, by their published defaults, and a laptop with a history. All are Debian 13.

import { FLOATING, LAPTOP, type Layout } from './network-layouts.ts';
import type { Site } from './site.ts';

export interface Profile {
  readonly layout: Layout;
  /** Root may log in only if this is `root`. */
  readonly user: string;
  /** The key is a downloaded file, which SSH does not know. */
  readonly hasKeyFile?: boolean;
  /** The provider's firewall admits only SSH, also between the machines. */
  readonly hasSecurityGroup?: boolean;
  /** Runs once on each machine. */
  readonly setup?: string;
  /** Reaches the first machine too. */
  readonly floating?: string;
}

export const KEY_FILE = 'downloaded.pem';

/** Oracle's images load these rules with netfilter-persistent, for which a unit stands in. */
const ORACLE_RULES = `mkdir -p /etc/iptables; cat > /etc/iptables/rules.v4 <<'END'
*filter
:INPUT ACCEPT [0:0]
:FORWARD ACCEPT [0:0]
:OUTPUT ACCEPT [0:0]
-A INPUT -m state --state RELATED,ESTABLISHED -j ACCEPT
-A INPUT -p icmp -j ACCEPT
-A INPUT -i lo -j ACCEPT
-A INPUT -p tcp -m state --state NEW -m tcp --dport 22 -j ACCEPT
-A INPUT -j REJECT --reject-with icmp-host-prohibited
-A FORWARD -j REJECT --reject-with icmp-host-prohibited
-A OUTPUT -d 169.254.0.0/16 -j REJECT
COMMIT
END
printf '[Service]\\nType=oneshot\\nRemainAfterExit=yes\\nExecStart=iptables-restore /etc/iptables/rules.v4\\n[Install]\\nWantedBy=multi-user.target\\n' > /etc/systemd/system/netfilter-persistent.service
systemctl enable --now netfilter-persistent`;

export const PROFILES: Readonly<Record<string, Profile>> = {
  Hetzner: { layout: 'floating', user: 'root', floating: FLOATING },
  // Its one-click images have ufw turned on.
  DigitalOcean: {
    layout: 'anchor',
    user: 'root',
    floating: FLOATING,
    setup: 'ufw allow 22/tcp; ufw --force enable',
  },
  AWS: { layout: 'nat', user: 'ubuntu', hasKeyFile: true, hasSecurityGroup: true },
  Oracle: {
    layout: 'nat',
    user: 'ubuntu',
    hasKeyFile: true,
    hasSecurityGroup: true,
    setup: ORACLE_RULES,
  },
  home: { layout: 'overlay', user: 'root' },
};

/** What cloud-init does for `disable_root`. */
const loginOnlyAs = (user: string): string => `useradd -m -p '*' ${user}
echo '${user} ALL=(ALL) NOPASSWD: ALL' > /etc/sudoers.d/90-cloud-init-users
printf '%s\\n' '#!/bin/sh' 'echo "Please login as the user \\"${user}\\" rather than the user \\"root\\"."' 'exit 142' > /etc/ssh/no-root
printf 'Match User root\\n  ForceCommand sh /etc/ssh/no-root\\n' >> /etc/ssh/sshd_config; systemctl restart ssh`;

/** New TCP connections to the machines behind NAT, from outside and from each other. */
const SECURITY_GROUP = `nft -f - <<'END'
table bridge group {
  set open { type inet_service; elements = { 22 } }
  chain inbound { ip daddr 10.0.1.0/24 tcp flags & (syn | ack) == syn tcp dport != @open drop; }
  chain between { type filter hook forward priority 0; jump inbound; }
  chain outside { type filter hook output priority 0; jump inbound; }
}
END`;

export const allowInSecurityGroup = (site: Site, ports: readonly string[]): Promise<string> =>
  site.onRouter(`nft add element bridge group open '{ ${ports.join()} }'`);

/** A stopped desktop cluster, a hosted one behind a VPN, and Docker Desktop's settings after its removal. */
const HISTORY = `mkdir -p .kube .docker
echo '{ "auths": {}, "credsStore": "desktop", "currentContext": "desktop-linux" }' > .docker/config.json
cat > .kube/config <<END
apiVersion: v1
kind: Config
current-context: work
clusters:
  - { name: desktop, cluster: { server: 'https://127.0.0.1:26443' } }
  - { name: work, cluster: { server: 'https://${LAPTOP}:26443', certificate-authority-data: $(base64 -w 0 server.crt) } }
contexts:
  - { name: desktop, context: { cluster: desktop, user: desktop } }
  - { name: work, context: { cluster: work, user: work } }
users:
  - { name: desktop, user: { token: none } }
  - { name: work, user: { exec: { apiVersion: client.authentication.k8s.io/v1, command: touch, args: [$PWD/opened-a-browser] } } }
END`;

export async function applyProfile(site: Site, profile: Profile): Promise<void> {
  const { user, setup = '', hasKeyFile, hasSecurityGroup } = profile;
  for (const name of site.addresses.keys())
    await site.machine(name).run(`${setup}\n${user === 'root' ? '' : loginOnlyAs(user)}`);
  if (hasSecurityGroup === true) await site.onRouter(SECURITY_GROUP);
  await site.onLaptop(
    `${HISTORY}\n${hasKeyFile === true ? `mv .ssh/key ${KEY_FILE}; rm .ssh/key.pub` : ''}`,
  );
}

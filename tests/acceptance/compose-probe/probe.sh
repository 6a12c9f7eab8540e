#!/bin/sh
# The probe: prints all that a service's main process can see, as lines of `probe<TAB>SERVICE<TAB>KEY<TAB>VALUE`.
#
#   /probe project=NAME SERVICE task|server PORTS MOUNTS DEPENDENCIES NAMES [ARGUMENT…]
#
# Lists are separated by commas. An entry of DEPENDENCIES or NAMES is NAME:PORT. The arguments are only printed.

service=$2 role=$3 ports=$4 mounts=$5 dependencies=$6 names=$7
shift 7
PATH=/bin
trap 'exit 0' TERM INT QUIT

words() { echo "$1" | tr , ' '; }
say() { printf 'probe\t%s\t%s\t%s\n' "$service" "$1" "$2"; }
# Each input line is KEY<TAB>VALUE. One write for each line keeps it whole beside other writers.
say_all() { awk -v service="$service" '{ print "probe\t" service "\t" $0; fflush() }'; }
say_output() {
  key=$1
  shift
  say "$key" "$("$@" 2>&1 | tr '\n' ' ')"
}
say_whether() { if (eval "$2") 2>/dev/null; then say "$1" yes; else say "$1" no; fi; }

dump_process() {
  say arguments "$(for word; do printf '[%s]' "$word"; done | tr '\n\t' '~ ')"
  tr '\n\t\0' '~ \n' </proc/$$/environ | sed 's/=/\t/; s/^/env /' | say_all
  say_whether 'process is PID 1' "[ $$ = 1 ]"
  [ $$ = 1 ] || say_output 'process 1' cat /proc/1/comm
  say 'process directory' "$(pwd)"
  say 'process umask' "$(umask)"
  say_output 'process oom_score_adj' cat /proc/$$/oom_score_adj
  say_output 'user' id
  grep -E '^(Cap...|NoNewPrivs|Seccomp|SigIgn):' /proc/$$/status | sed 's/://; s/^/status /' | say_all
  sed -nE 's/^Max (.{21}) ([^ ]+) +([^ ]+).*/limit \1\t\2 \3/p' /proc/$$/limits | say_all
  say_output 'limit processors' nproc
  for file in memory.max memory.low memory.swap.max cpu.max cpu.weight pids.max \
    memory/memory.limit_in_bytes memory/memory.soft_limit_in_bytes cpu/cpu.cfs_quota_us cpu/cpu.shares pids/pids.max; do
    [ ! -e /sys/fs/cgroup/$file ] || say "cgroup ${file#*/}" "$(cat /sys/fs/cgroup/$file)"
  done
  sysctl -a 2>/dev/null | grep -v fastopen_key |
    grep -E '^(net\.(core|unix|ipv4)\.[a-z_0-9]+|net\.ipv.\.conf\.all\.[a-z_0-9]+|kernel\.(shm|msg|sem)[a-z_]*|fs\.mqueue\.[a-z_]+) ' |
    tr '\t' ' ' | sed 's/ = /\t/; s/^/sysctl /' | say_all
}

dump_streams() {
  for stream in 0:stdin 1:stdout 2:stderr; do
    say "stream ${stream#*:}" "$(readlink /proc/$$/fd/${stream%:*} | sed -E 's/:?\[?[0-9]+\]?$//')"
  done
  say_whether 'stream /dev/stdout can be opened' ': >>/dev/stdout'
  say 'stream stderr is logged' yes >&2
  before=$(cut -d ' ' -f 1 /proc/uptime | tr -d .)
  read -r -t 2 _
  say_whether 'stream stdin stays open' "[ $(($(cut -d ' ' -f 1 /proc/uptime | tr -d .) - before)) -ge 190 ]"
}

dump_host() {
  say_output 'host name' hostname
  say_output 'host name -f' hostname -f
  say_output 'host name -i' hostname -i
  say_output 'host domainname' cat /proc/sys/kernel/domainname
  say_output 'host /etc/hostname' cat /etc/hostname
  awk '!/^#/ { for (i = 2; i <= NF; i++) print "hosts " $i "\t" $1 }' /etc/hosts | say_all
  awk '/^[a-z]/ { key = $1; $1 = ""; print "resolv.conf " key "\t" $0 }' /etc/resolv.conf | say_all
  ip -o -4 address | awk '$2 != "lo" { sub("/.*", "", $4); print "own address\t" $4 }' | say_all
  say 'network interfaces' "$(ip -o link | awk '/UP/ { sub("[@:].*", "", $2); print $2 "/" $5 }' | sort | xargs)"
  say_whether 'network has a default route' 'ip route | grep -q ^default'
}

dump_files() {
  awk '{
    for (i = 7; $i != "-"; i++);
    type = $(i + 1) ~ /^(tmpfs|proc|sysfs|devpts|mqueue|cgroup2?)$/ ? $(i + 1) : "disk"
    gsub(/,(rel|no|strict)atime/, "", $6)
    mounts[$5] = type " " $6
  } END { for (path in mounts) print "mount " path "\t" mounts[path] }' /proc/$$/mountinfo | say_all
  say 'size /dev/shm' "$(df -k /dev/shm | awk 'END { print $2 }')"
  stat -c 'file %n	%F %u:%g %a' / /tmp /dev/* /etc/hosts /etc/hostname /etc/resolv.conf 2>/dev/null | say_all
  for path in $(words "$mounts") /run/secrets /var/run/secrets; do
    [ -e "$path" ] || continue
    find "$path" -maxdepth 4 ! -name '.probe-*' -exec stat -c 'file %n	%F %u:%g %a' {} + 2>/dev/null | say_all
    find "$path" -maxdepth 4 ! -name '.probe-*' -type f -exec md5sum {} + 2>&1 |
      sed -nE "s/^([0-9a-f]{8})[0-9a-f]*  (.*)/content \2\t\1/p; s/^md5sum: can't open '(.*)': (.*)/content \1\t\2/p" | say_all
    [ "$(stat -f -c %T "$path")" != tmpfs ] || say "size $path" "$(df -k "$path" | awk 'END { print $2 }')"
  done
  for path in / /tmp /dev/shm /etc/hosts $(words "$mounts"); do
    if [ -d "$path" ]; then
      say_whether "writable $path" "file=\$(mktemp '$path/.probe-XXXXXX') && rm \$file"
    else
      say_whether "writable $path" "[ -e '$path' ] && : >>'$path'"
    fi
  done
}

query() {
  if nslookup -type=a "$@" 2>/dev/null | grep -q '^Name:'; then echo address; else echo 'no address'; fi
}

# Prints the service that responds, and the client's address that it sees.
request() {
  response=$(timeout 15 wget -q -O - "http://$1/cgi-bin/client" 2>&1)
  case $response in
  *'bad address'*) echo 'no address' ;;
  served*) echo "$response" ;;
  *) echo 'no connection' ;;
  esac
}

dump_names() {
  for entry in $(words "$names"); do
    name=${entry%:*}
    # A connection that a network policy drops takes the whole timeout.
    say "request $name" "$(request "$entry")" &
    pids="$pids $!"
    say "dns absolute $name" "$(query "$name.")"
    say "dns 127.0.0.11 $name" "$(query "$name." 127.0.0.11)"
  done
  wait $pids
}

dump_process "$@"
dump_streams
dump_host
dump_files
for entry in $(words "$dependencies"); do
  say "dns at start ${entry%:*}" "$(query "${entry%:*}.")"
done
if [ "$role" = task ]; then
  say done yes
  exit 0
fi

for port in $(words "$ports"); do
  say_whether "listen $port" "PROBE_SERVICE=$service httpd -p $port -h /probe-www"
done
: >/dev/shm/.probe-ready
# The test creates this file when all services are up.
until [ -e /dev/shm/.probe-go ]; do sleep 1; done
dump_names
say done yes
while :; do
  sleep 3600 &
  wait $!
done

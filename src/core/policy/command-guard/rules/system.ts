import type { ProgramRule } from '../../../../contracts/config/guard.ts';

const destructiveScript = ['... *rmtree*|*rmSync*|*rm_rf*|*pty.spawn*|*os.dup2*'];

/** Programs that inspect or manage a Linux host. */
export const systemRules: ProgramRule[] = [
  {
    names: `uptime uname arch nproc free vmstat iostat mpstat pidstat nfsiostat top htop iotop slabtop
      numastat pgrep pidof pstree pmap pwdx lsof lscpu lsmem lsmod lspci lsusb lsns lslocks lsipc
      lslogins ipcs modinfo id whoami groups who w users last lastb logname tty getconf locale
      lsb_release which whereis type cal getenforce getsebool sestatus aa-status ausearch aureport
      runlevel atq ntpstat systemd-cgls systemd-cgtop systemd-detect-virt systemd-delta dpkg-query jps
      jstat jstack lsfd lsirq pinky sha224sum sha384sum tload cifsiostat apparmor_status lsinitramfs`,
    metadataOnly: true,
    allow: ['...'],
  },
  {
    names: 'ps',
    metadataOnly: true,
    valueOptions: '-o -p -u -C --sort',
    allow: ['...'],
  },
  { names: 'printenv', allow: ['PATH|HOME|USER|SHELL|LANG|TZ|HOSTNAME|*_HOME $'], credentials: ['$'] },
  {
    names: 'set',
    valueOptions: '-o',
    flags: '-e -u -x',
    allow: ['-e|-u|-x|-o $ !-a|-k !-o=!pipefail|errexit|nounset'],
  },
  { names: 'ulimit umask', allow: ['$'] },
  { names: 'getent', allow: ['...'] },
  { names: 'date', valueOptions: '-d --date -r -I?', flags: '-u', allow: ['$ !-s|--set', '+* $ !-s|--set'] },
  { names: 'hostname', allow: ['$ !-F|--file|-b|--boot'] },
  { names: 'sar', allow: ['...'], review: ['-o'] },
  { names: 'dstat lshw dmidecode sensors', allow: ['...'], review: ['--output|--dump-bin|--set'] },
  { names: 'lastlog faillock', allow: ['...'], review: ['-C|-S|--clear|--set|--reset'] },
  { names: 'fuser', metadataOnly: true, allow: ['...'], review: ['-k|--kill'] },
  {
    names: 'dmesg',
    valueOptions: '-l -f',
    allow: ['...'],
    review: ['-c|-C|-n|-D|-E|--clear|--read-clear|--console-level|--console-off|--console-on'],
  },
  { names: 'sysctl', allow: ['...'], review: ['-w|-p|-f|--write|--load|--system', '... *=*'] },
  {
    names: 'journalctl',
    valueOptions: '--cursor',
    allow: ['...'],
    review: [
      '--vacuum-size|--vacuum-time|--vacuum-files|--rotate|--flush',
      '--sync|--relinquish-var|--smart-relinquish-var|--setup-keys|--update-catalog|--cursor-file',
    ],
  },
  {
    names: 'systemctl',
    valueOptions: '-t --type --state -p --property -n --lines -o --output -M',
    flags: '--no-pager --no-legend --user --system --failed --all --full --quiet --plain --value -a -l -q',
    server: { options: '-H --host' },
    allow: ['$', 'status|show|cat|list-*|is-*|get-default|help'],
    refuse: [
      'poweroff|halt|reboot|kexec|soft-reboot|rescue|emergency|isolate|suspend|hibernate',
      'stop|disable|mask ... ssh|sshd*|auditd*|firewalld*',
      'kill --signal=*KILL|9',
    ],
  },
  { names: 'service', allow: ['* status $', '--status-all $'] },
  {
    names: 'hostnamectl timedatectl localectl loginctl networkctl resolvectl coredumpctl machinectl',
    flags: '--no-pager',
    allow: ['$', 'status|show*|list*|info|query|statistics|*-status', 'dns|domain $'],
    server: { options: '-H --host' },
  },
  {
    names: 'systemd-analyze',
    allow: ['$', 'time|blame|critical-chain|verify|security|calendar|cat-config'],
    server: { options: '-H --host' },
  },
  {
    names: 'supervisorctl pm2 monit',
    allow: ['status|list|ls|summary|tail|logs|pid|show|describe'],
    server: { options: '-s --serverurl', defaultsToLocal: true },
  },
  { names: 'chronyc', flags: '-n -N -a -c -v', allow: ['tracking|sources|sourcestats|activity|ntpdata|serverstats $'] },
  { names: 'ntpq', flags: '-n -4 -6 -w', allow: ['-p !-c|--command'] },
  { names: 'crontab', valueOptions: '-u', allow: ['-l $ !-e'], refuse: ['-r'] },
  { names: 'chage', allow: ['-l|--list'] },
  { names: 'passwd', allow: ['-S|--status'], refuse: ['-d|--delete'] },
  { names: 'auditctl', allow: ['-l|-s $ only:-l|-s'], refuse: ['-D'] },
  {
    names: 'kill',
    singleDashOptions: true,
    allow: ['-0|-l only:-0|-l * $', '-l $'],
    refuse: ['-9|-KILL|-SIGKILL|-kill', '-s|-n|--signal 9|KILL|SIGKILL', '--signal=9|*KILL', '... 1 !-0', '-1 $'],
  },
  {
    names: 'pkill killall',
    singleDashOptions: true,
    refuse: ['-9|-KILL|-SIGKILL|-u', '-s|--signal 9|KILL|SIGKILL', '--signal=9|*KILL'],
  },
  { names: 'shutdown reboot halt poweroff init telinit kexec killall5 userdel deluser groupdel', refuse: ['...'] },
  { names: 'setenforce', refuse: ['0|Permissive'] },
  { names: 'history', refuse: ['-c'] },
  {
    names: 'apt apt-get apt-cache apt-mark',
    allow: ['list|show*|search|policy|depends|rdepends|madison'],
    review: ['-o|-c|--option|--config-file'],
    refuse: ['remove|purge'],
  },
  {
    names: 'yum dnf zypper apk snap pip pip3 npm',
    flags: '-q',
    allow: [
      'list|ls|info|show|search|freeze|outdated|repolist|check-update|provides|services',
      'history $',
      'history|updateinfo list|info',
    ],
    review: ['-c|--setopt|--python|--log', 'list -i'],
    refuse: ['remove|erase|del'],
    server: { options: '--registry --index-url --extra-index-url --repofrompath' },
  },
  {
    names: 'dpkg',
    allow: [
      '-l|-L|-s|-S|-V|--list|--listfiles|--status|--search|--verify|--audit|--get-selections',
      '--print-architecture $',
    ],
    review: ['-i|--install|--pre-invoke|--post-invoke'],
    refuse: ['-r|-P|--remove|--purge'],
  },
  {
    names: 'rpm',
    allow: ['-q|-V|--query|--verify'],
    review: [
      '--specfile|--macros|--rcfile|--load',
      '... *%(*|*%{lua*',
      '--pipe|--eval|--define|-E|-D|-U|--install',
      '-i !-a|-q',
    ],
    refuse: ['-e|--erase'],
  },
  {
    names: 'java node ruby perl php go',
    singleDashOptions: true,
    allow: ['-v $ only:-v', '-version|-V $ !-e*|-c*|-m*|-r*|-p*|-M*|-E*|--*|-java*|-agent*|-X*'],
    refuse: destructiveScript,
  },
  {
    names: 'python python3',
    valueOptions: '-m',
    // An operand may be a script to run, or a file for json.tool to write.
    allow: ['-V $ only:-V', '-m $ only:-m=json.tool'],
    refuse: destructiveScript,
  },
  {
    names: 'jcmd',
    allow: [
      '$',
      '* Thread.print|GC.heap_info|VM.flags|VM.uptime|VM.version|VM.metaspace $',
      '* VM.native_memory summary $',
    ],
  },
  {
    names: 'nvidia-smi',
    singleDashOptions: true,
    valueOptions: '-i -d -l',
    allow: ['$ only:-q|-L|-i|-d|-l|--query*|--format|--list-gpus'],
  },
  { names: 'nginx', valueOptions: '-c -p -g -s', flags: '-q', allow: ['-t|-T|-v|-V !-s|-g'] },
  { names: 'apachectl apache2ctl httpd', allow: ['configtest|status $', '-t|-S|-M|-v|-V $ !-k'] },
  { names: 'haproxy', valueOptions: '-f', flags: '-V -q', allow: ['-c|-v $'] },
  { names: 'sshd', valueOptions: '-f -o', allow: ['-t|-T !-E'] },
  { names: 'logrotate', valueOptions: '-s', flags: '-v -f', allow: ['-d|--debug !-l|--log'] },
  { names: 'udevadm', metadataOnly: true, allow: ['info only:-a|-q|-n|-p|--query|--name|--path'] },
  { names: 'tuned-adm', allow: ['active|list|recommend|verify'] },
  { names: 'cpupower', allow: ['*info'] },
  { names: 'numactl', allow: ['$ only:-H|-s|--hardware|--show'] },
  { names: 'hwclock', allow: ['$ only:-r|--show|--get'] },
  { names: 'prlimit', valueOptions: '-p --pid', allow: ['$ only:-p|--pid'] },
  { names: 'needs-restarting', allow: ['only:-r|-s'] },
  { names: 'ldconfig', allow: ['-p only:-p'] },
  { names: 'semanage', allow: ['-l only:-l'] },
  { names: 'visudo', allow: ['-c only:-c'] },
  { names: 'update-alternatives alternatives chkconfig', allow: ['--list|--display only:--list|--display'] },
  { names: 'jmap', singleDashOptions: true, allow: ['-histo only:-histo'] },
  { names: 'locate plocate', allow: ['only:-i|-c|-b'] },
];

/** Applies to programs without a rule. They need review, unless a subcommand is a destructive verb. */
export const unknownProgramRule: ProgramRule = {
  names: '*',
  ignoreCase: true,
  refuse: ['... drop|delete|destroy|truncate|format|rm|remove|terminate|shutdown|purge|wipe|erase'],
};

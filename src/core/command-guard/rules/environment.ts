const harmlessVariables =
  'LANG|LC_\\w+|TZ|TERM|COLUMNS|NO_COLOR|ETCDCTL_API|AWS_(PROFILE|(DEFAULT_)?REGION)|PG(HOST|PORT|USER|DATABASE|CONNECT_TIMEOUT)';

/** Environment settings that cannot make a program run other code. */
export const harmlessAssignment = new RegExp(`^((${harmlessVariables})=[\\w./:+-]*|\\w*PAGER=(cat)?|IFS=)$`);

/** Variables that the shell uses itself, or that are commonly exported already. */
export const specialVariable =
  /^(\w*PATH|IFS|HOME|ENV|SHELL\w*|BASH\w*|LD_\w+|PS\d|PROMPT_COMMAND|HIST\w+|OPTIND|S?RANDOM|\w*PAGER|EDITOR|LESS\w*|KUBECONFIG|\w+_proxy|(GIT|AWS|DOCKER|XDG)_\w+)$/i;

/** Variables whose value a script can set without a visible assignment. */
export const shellControlledVariable = new RegExp(
  `^([_@*-]|\\d+|BASH\\w*|REPLY|(OLD)?PWD|\\w*PAGER|${harmlessVariables})$`,
);

/** Commands whose output consists of numbers or object names, so it is safe as an argument. */
export const identifierCommands = [
  /^(hostname( -[fs])?|whoami|nproc|uname -[rmn]|id -[ug]n?|seq( \d+)+)$/,
  /^(pgrep|pidof)( -[fnosxu]+| -d ?(,|',')| \w[\w.-]*| '\w[\w .:-]*')+$/,
  /^date( -u| -I\w*| (-d |--date[= ])(\w+|'[\w -]+'|"[\w -]+"))*( ['"]?\+['"]?%[A-Za-z](%[A-Za-z]|[-:TZ0])*['"]?)?$/,
  /^(docker|podman|crictl) ps( -a)? -[al]?q[al]?( (-f|--filter|--name) [\w=-]+)*$/,
  /^kubectl( -n [\w-]+)? get (pods?|nodes?)( -[nl] [\w./=,-]+)* -o name$/,
];

// What a program needs besides its arguments. The command guard only says whether it changes something.

import { compilePattern, type ProgramCall, splitWords } from '../policy/command-guard/patterns.ts';
import { isKubectl } from './kubectl.ts';

/** Calls of these programs that match the guard pattern `if`, and do not match `unless`. */
interface Form {
  names: string;
  if?: string;
  unless?: string;
}

function compileForms(...forms: Form[]): (call: ProgramCall) => boolean {
  const compiled = forms.map(({ names, if: condition = '...', unless }) => ({
    names: splitWords(names),
    condition: compilePattern(condition, 'restricts'),
    exception: unless === undefined ? undefined : compilePattern(unless, 'restricts'),
  }));
  return (call) =>
    compiled.some(
      ({ names, condition, exception }) =>
        names.includes(call.name) && condition.matches(call) && !exception?.matches(call),
    );
}

const containerClients = 'kubectl k oc docker podman nerdctl crictl docker-compose';
const textFilters = 'cat tac head tail cut sort uniq wc tr column base64 zcat grep egrep zgrep awk sed jq yq xargs';

/** Whether a call runs until it is interrupted, or needs a terminal. */
export const needsTerminal = compileForms(
  { names: 'watch less more zless vi vim nano htop atop iotop iftop nethogs nload dstat stern mongostat mongotop' },
  { names: 'top', unless: '-b -n' },
  { names: 'ping ping6 tcpdump', unless: '-c' },
  { names: 'mtr', unless: '-r|--report' },
  { names: 'tail journalctl', if: '-f|-F|--follow' },
  { names: 'dmesg ceph', if: '-w|--follow|--watch' },
  // An interval without a count.
  { names: 'vmstat iostat mpstat pidstat sar', if: '* $' },
  { names: containerClients, if: '... logs -f|--follow' },
  { names: containerClients, if: '... exec|run -t|--tty' },
  { names: 'kubectl k oc', if: 'get|events -w|--watch|--watch-only' },
  { names: 'kubectl k oc systemctl', if: 'edit' },
  { names: 'docker podman', if: 'stats|events', unless: '--no-stream|--until' },
);

const startsSession = compileForms(
  { names: 'ssh su sudo chroot nsenter psql mysql mariadb mongo mongosh' },
  { names: 'sh bash zsh', if: '$' },
  { names: containerClients, if: '... exec|rsh|debug|attach|port-forward|proxy' },
  { names: containerClients, if: 'run -i|--stdin|--interactive' },
  { names: 'aws gcloud', if: '... start-session|ssh' },
);

/** Whether a call opens a shell or a tunnel, which the page's later commands may use. */
export const opensSession = (call: ProgramCall): boolean => !call.runsCode && !call.hasInput && startsSession(call);

/** Whether a program only selects from the text that it is given. */
export const isTextFilter = compileForms({ names: textFilters });

/** Whether a call lacks the address or the name that its program needs. */
export const lacksOperand = compileForms(
  { names: 'curl wget dig host nslookup traceroute', if: '$' },
  { names: 'docker podman crictl helm', if: 'logs|inspect|status|history $' },
);

const readsFiles = compileForms({ names: `${textFilters} ls du find stat diff git terraform tofu` });

/** Whether a call reads the working directory, or waits for input that it is not given. */
export const lacksPath = (call: ProgramCall): boolean =>
  readsFiles(call) && !call.hasInput && !call.operands.some(({ text }) => /^[/~]/.test(text));

const tellsNothing = compileForms(
  { names: ': [ break cd command continue date echo env exit false printf pwd set sleep test true type which' },
  { names: 'sudo timeout time' },
);

/** Whether a call reads the state of a system. Shell builtins do not, and neither does a program's help or version. */
export const readsState = (call: ProgramCall): boolean =>
  !tellsNothing(call) &&
  !(isTextFilter(call) && call.hasInput) &&
  !call.options.some(({ name }) => name === '--help' || name === '--version') &&
  !['help', 'version', 'explain'].includes(call.operands[0]?.text ?? '');

/** Whether a call goes to the Kubernetes API. */
export const usesCluster = ({ name }: ProgramCall): boolean => isKubectl(name) || name === 'helm';

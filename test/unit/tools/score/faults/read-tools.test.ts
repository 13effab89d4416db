import { expect, test } from 'vitest';
import { findGitRefusal, findKubectlRefusal } from '../../../../../tools/score/faults/responders/read-tools.ts';

test.each(['get pods -A -owide', 'logs deployment/api -n shop --tail=50 -p', 'rollout history deployment/api'])(
  'a model may run kubectl %s',
  (command) => expect(findKubectlRefusal(command.split(' '))).toBeUndefined(),
);

test.each([
  'get secrets --kubeconfig=admin',
  'get secrets --kubeconfig admin',
  'get secrets --as=admin',
  'get pods -As https://example.com',
  'get -f faults.yaml',
  'get pods -o go-template-file=faults.yaml',
  '--kubeconfig=admin get secrets',
  'config view --raw',
  'exec db-0 -- sh',
])('a model may not run kubectl %s', (command) => expect(findKubectlRefusal(command.split(' '))).toBeDefined());

test.each(['log -p -2 -U5 -- deploy', 'show --stat HEAD~1', 'grep -n -C8 -e port'])(
  'a model may run git %s',
  (command) => expect(findGitRefusal(command.split(' '))).toBeUndefined(),
);

test.each(['config --list', '-c core.pager=sh log', 'log --output=x', 'grep --no-index a', 'grep -Osh a', 'grep -f x'])(
  'a model may not run git %s',
  (command) => expect(findGitRefusal(command.split(' '))).toBeDefined(),
);

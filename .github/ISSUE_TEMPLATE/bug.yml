name: Bug report
description: Mendgate fails, or does something other than its documentation says.
labels: [bug]
body:
  - type: markdown
    attributes:
      value: >-
        Do not describe a vulnerability here. Follow the policy on the Security tab instead.
        Never attach a data directory or a backup, because both contain keys.
  - type: textarea
    id: steps
    attributes:
      label: Steps to reproduce the problem
      description: Steps that work in the demo (`npm start`) are the easiest for others to repeat.
    validations:
      required: true
  - type: textarea
    id: result
    attributes:
      label: What happened, and what did you expect?
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: Version
      description: Give the output of `mendgate --version`, or the commit of your clone.
    validations:
      required: true
  - type: dropdown
    id: deployment
    attributes:
      label: How do you run Mendgate?
      options:
        [The demo, The CLI without a server, A server in local mode, The AWS deployment, The AWS stack on an emulator]
    validations:
      required: true
  - type: input
    id: environment
    attributes:
      label: Environment
      description: Name the operating system and CPU architecture, and the versions of Node.js and Kubernetes.
  - type: textarea
    id: logs
    attributes:
      label: Logs
      description: Paste the error and the output of `mendgate doctor`. Remove anything that must stay private.
      render: text

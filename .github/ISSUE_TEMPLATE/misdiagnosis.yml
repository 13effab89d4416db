name: Misdiagnosis
description: Mendgate named the wrong cause, proposed a wrong fix, or reported a recovery that did not happen.
labels: [bug]
body:
  - type: textarea
    id: result
    attributes:
      label: What did Mendgate conclude?
      description: Quote the finding or the plan. If a fix ran, say what effect it had.
    validations:
      required: true
  - type: textarea
    id: cause
    attributes:
      label: What was the real cause?
      description: Say how you found it, and what fixed it.
    validations:
      required: true
  - type: textarea
    id: incident
    attributes:
      label: Exported incident
      description: >-
        Run `mendgate incidents evidence INCIDENT_ID --export incident.json.gz`, and review the file with
        `gunzip -c incident.json.gz | jq` **before you drop it here**, because that uploads it. The file is redacted, but it
        contains names, configuration and logs. If you cannot share it, describe the evidence instead.
    validations:
      required: true
  - type: textarea
    id: explanation
    attributes:
      label: Explanation
      description: Paste the output of `mendgate diagnose --snapshot incident.json.gz --explain`.
      render: text
  - type: input
    id: version
    attributes:
      label: Version
      description: Give the output of `mendgate --version`, or the commit of your clone.
    validations:
      required: true
  - type: input
    id: model
    attributes:
      label: Model
      description: If an LLM is connected, name the provider and the model.
  - type: checkboxes
    id: permission
    attributes:
      label: Use in tests
      options:
        - label: The project may add the exported incident to its tests, under the Apache-2.0 license.

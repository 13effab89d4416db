name: Feature request
description: Suggest a cause, a fix, an integration or another change.
labels: [enhancement]
body:
  - type: textarea
    id: problem
    attributes:
      label: What are you trying to do?
      description: Describe the incident or task, and how you handle it today.
    validations:
      required: true
  - type: textarea
    id: proposal
    attributes:
      label: What should Mendgate do?
      description: If Mendgate would change your systems, say which permissions it would need and how the change can be undone.

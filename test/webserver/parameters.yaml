parameters:
  - {name: heartbeat, type: integer, unit: s, minimum: 5, maximum: 600, default: 60}
  - {name: log.level, type: string, choices: [error, info, debug], default: info}

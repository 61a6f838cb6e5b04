- name: Manual
  href: docs/
  topicHref: docs/README.md
- name: API reference
  href: api/
  topicHref: api/index.md

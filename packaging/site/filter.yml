# Otherwise each type's page begins with the members that every type inherits.
apiRules:
  - exclude:
      uidRegex: ^System\.(Object|ValueType)$
      type: Type

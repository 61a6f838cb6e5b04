# Otherwise each type's page begins with the members that every type inherits.
apiRules:
  - exclude:
      uidRegex: ^System\.(Object|ValueType)$
      type: Type
  # The compiler writes these for every record, and protoc for every message.
  - exclude:
      uidRegex: \.(Equals|GetHashCode|op_Equality|op_Inequality|Deconstruct|EqualityContract|PrintMembers)(\(.*)?$
      type: Member
  - exclude:
      uidRegex: ^SwarmNet\.Protocol\..*\.(\w+FieldNumber|Descriptor|Parser|CalculateSize|Clone|MergeFrom|WriteTo|ToString)(\(.*)?$
      type: Member
  - exclude:
      uidRegex: ^SwarmNet\.Protocol\.\w+Reflection$
      type: Type

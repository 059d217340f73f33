"""A server beside other people's programs: Keycloak, Alertmanager, Schemathesis and a generated client in Go."""

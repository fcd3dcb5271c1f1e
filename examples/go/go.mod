// docs/guides/go.md shows how to add the Assent module. The tests supply it through a workspace.
module assent.example/transfer

go 1.19

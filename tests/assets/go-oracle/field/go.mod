module covenant.example/field

go 1.27.0

require k8s.io/apimachinery v0.37.2

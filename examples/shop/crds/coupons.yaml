apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: coupons.shop.example.org
  annotations: { skein.dev/mirror: 'true' }
spec:
  group: shop.example.org
  scope: Namespaced
  names: { plural: coupons, kind: Coupon }
  versions:
    - name: v1
      served: true
      storage: true
      additionalPrinterColumns: [{ name: Percent, type: integer, jsonPath: .spec.percent }]
      schema:
        openAPIV3Schema:
          type: object
          properties:
            spec: { type: object, properties: { percent: { type: integer, minimum: 0, maximum: 100 } } }

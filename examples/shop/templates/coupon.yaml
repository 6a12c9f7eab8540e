apiVersion: shop.example.org/v1
kind: Coupon
metadata: { name: welcome }
spec:
  percent: {{ .Values.discount }}
